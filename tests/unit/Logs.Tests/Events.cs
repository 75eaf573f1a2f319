using Failover.Logs.Sources;

namespace Failover.Logs.Tests;

/// <summary>Events that a test can tell apart.</summary>
internal static class Events
{
    public static readonly DateTimeOffset Noon = new(2026, 12, 17, 12, 0, 0, TimeSpan.Zero);

    public static LogEvent One(string id, string source = "shop", string level = "INFO") =>
        new()
        {
            Id = id,
            Level = level,
            Source = source,
            Message = $"message {id}",
            Timestamp = Noon,
        };

    public static LogEvent[] Of(params string[] ids) => [.. ids.Select(id => One(id))];

    /// <summary>Reads until so many have come.</summary>
    public static async Task<(List<string> Ids, Dictionary<string, long> Positions)> Take(
        this ISource source,
        int count,
        IReadOnlyDictionary<string, long>? from = null
    )
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        var ids = new List<string>();
        var positions = new Dictionary<string, long>(from ?? new Dictionary<string, long>());
        await foreach (var batch in source.Read(positions.ToDictionary(), timeout.Token))
        {
            ids.AddRange(batch.Events.Select(one => one.Id!));
            positions[batch.Partition] = batch.Position;
            if (ids.Count >= count)
                break;
        }

        return (ids, positions);
    }
}
