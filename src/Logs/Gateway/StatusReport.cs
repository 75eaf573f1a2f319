using Failover.Logs.Sources;
using Failover.Logs.Stores;

namespace Failover.Logs.Gateway;

/// <summary>Builds the response to <c>GET /api/logs/status</c>.</summary>
internal sealed class StatusReport(
    ISource source,
    Store store,
    DeadLetterFile deadLetters,
    LossFile losses,
    CircuitBreakers circuits,
    LogSettings settings,
    SharedDirectory? shared = null
)
{
    private Progress? _last;

    /// <summary>While the store is unavailable, its last known progress is used.</summary>
    public async Task<StatusDocument> Make(CancellationToken cancellation)
    {
        string? problem = null;
        _last = await Ask(store.Progress) ?? _last;
        var known = _last ?? Progress.None;
        var partitions = await Ask(c => source.Measure(known.Positions, c));
        return new StatusDocument(
            settings.Node,
            known.Node is "" ? null : known.Node,
            known.Epoch,
            known.Processed,
            known.Duplicates,
            partitions?.Sum(partition => partition.Lag) ?? 0,
            known.GapMs,
            settings.Source,
            settings.Store,
            circuits.All.ToDictionary(each => each.Name, each => each.Circuit.State),
            partitions ?? [],
            problem,
            [.. circuits.Faults.Append(shared?.Fault).Append(losses.Fault).OfType<PersistentError>()],
            deadLetters.Count,
            deadLetters.Path
        )
        {
            IsMeasured = _last is not null && partitions is not null,
        };

        async Task<T?> Ask<T>(Func<CancellationToken, Task<T>> question)
            where T : class
        {
            try
            {
                return await question(cancellation);
            }
            catch (Exception away) when (!cancellation.IsCancellationRequested)
            {
                problem ??= away.Message;
                return null;
            }
        }
    }
}
