using System.Globalization;

namespace Failover.Storage;

/// <summary>How far the shared log was synced. The log only grows, so a later start must find at least this much.</summary>
/// <param name="NextFrame">The frame after the last synced one.</param>
internal readonly record struct LogEnd(DataId Log, long NextFrame)
{
    /// <returns>Null if the line is not the result of <see cref="ToString"/>.</returns>
    public static LogEnd? Parse(string line) =>
        line.Split(' ') is [var log, var frame]
        && Guid.TryParse(log, out var id)
        && long.TryParse(frame, CultureInfo.InvariantCulture, out var next)
            ? new LogEnd(new DataId(id), next)
            : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Log.Value:N} {NextFrame}");
}
