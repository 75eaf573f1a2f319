using Failover.Client.Watches;
using Failover.Node;

namespace Failover.Client.Api;

/// <summary>Prints a watch as JSON lines.</summary>
internal static class KeyWatch
{
    /// <returns>Null if the options do not request a key watch.</returns>
    public static WatchTarget? TargetOf(string? key, string? prefix, string? after) =>
        (key, prefix) switch
        {
            (null, null) when after is null => null,
            ({ Length: > 0 }, null) => new(key, IsPrefix: false),
            (null, not null) => new(prefix, IsPrefix: true),
            _ => throw new CommandException("specify either --key KEY or --prefix TEXT"),
        };

    /// <summary>Returns when it is cancelled.</summary>
    public static async Task PrintAsync(
        FormationClient client,
        WatchTarget target,
        string? after,
        TextWriter output,
        CancellationToken cancel
    )
    {
        WatchEvent? last = null;
        try
        {
            await foreach (var next in new Watch(client, target, TimeProvider.System, after).ReadAsync(cancel))
            {
                // A heartbeat matters only as the end of an outage, and a polled key may repeat its value.
                var isRepeat =
                    next.Kind == MapChangeKind.Progress
                        ? last?.Kind != MapChangeKind.Unavailable
                        : last is not null && next.Position is null && Line(last) == Line(next);
                if (!isRepeat)
                    output.WriteLine(Line(last = next));
            }
        }
        catch (MapException refused)
        {
            throw new CommandException(refused.Message);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            // Ctrl+C is the normal end.
        }
    }

    private static string Line(WatchEvent next) =>
        $"{{\"event\":\"{next.Kind.ToString().ToLowerInvariant()}\""
        + (next.Key is null ? "" : $",\"key\":{ValueText.Quote(next.Key)}")
        + (next.Version == 0 ? "" : $",\"value\":{next.Value.GetRawText()},\"version\":{next.Version}")
        + (next.Position is null ? "}" : $",\"position\":\"{next.Position}\"}}");
}
