using System.Diagnostics;

namespace Failover.Node.Feed;

/// <param name="At">The position of each listed partition.</param>
internal sealed record Listing(Position[] At, IEnumerable<Item> Items);

/// <summary>
/// Finds the keys with a prefix. The store is unordered, so that takes a full scan; all requests that arrive during one scan share the next.
/// Thread-safe.
/// </summary>
internal sealed class PrefixListings(History history)
{
    /// <summary>For a prefix with more keys, each watcher scans as it sends, and nothing is collected.</summary>
    public const int MaxCollected = 16_384;

    private readonly Lock _lock = new();
    private HashSet<KeyFilter>? _waiting;
    private Task<Dictionary<KeyFilter, Listing>>? _next;
    private Task _rested = Task.CompletedTask;

    /// <summary>Lists a state that is no older than this call.</summary>
    public async Task<Listing> List(KeyFilter filter, int partitions)
    {
        Task<Dictionary<KeyFilter, Listing>> scan;
        lock (_lock)
        {
            if (_waiting is null)
            {
                var rested = new TaskCompletionSource();
                _waiting = [];
                (_next, _rested) = (ScanAfter(_rested, rested, _waiting, partitions), rested.Task);
            }
            _waiting.Add(filter);
            scan = _next!;
        }
        return (await scan.ConfigureAwait(false))[filter];
    }

    private async Task<Dictionary<KeyFilter, Listing>> ScanAfter(
        Task previous,
        TaskCompletionSource rested,
        HashSet<KeyFilter> filters,
        int partitions
    )
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        lock (_lock)
            (_waiting, _next) = (null, null);

        var start = Stopwatch.GetTimestamp();
        try
        {
            var parts = await Task.WhenAll(Enumerable.Range(0, partitions).Select(p => history[p]!.List(null)));
            return await Task.Factory.StartNew(
                () => Scan(parts, filters),
                default,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );
        }
        finally
        {
            // Limits listings to half a core.
            _ = Task.Delay(Stopwatch.GetElapsedTime(start))
                .ContinueWith(_ => rested.SetResult(), TaskScheduler.Default);
        }
    }

    private static Dictionary<KeyFilter, Listing> Scan(PartitionListing[] parts, HashSet<KeyFilter> filters)
    {
        var matches = filters.ToDictionary(filter => filter, _ => new List<Item>());
        var index = new FilterIndex<List<Item>>();
        foreach (var (filter, items) in matches)
            index.Add(filter, items);

        var all = parts.SelectMany(part => part.Items);
        foreach (var item in all)
            index.Visit(item.Key.Span, item, Collect);

        var at = Array.ConvertAll(parts, part => part.At);
        return matches.ToDictionary(
            m => m.Key,
            m => new Listing(
                at,
                m.Value.Count < MaxCollected ? m.Value : all.Where(item => m.Key.Matches(item.Key.Span))
            )
        );

        static void Collect(List<Item> items, Item item)
        {
            if (items.Count < MaxCollected)
                items.Add(item);
        }
    }
}
