using System.Diagnostics;
using Failover.Core.Store.Pages;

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
    private Requests? _waiting;
    private Task<Scanned>? _next;
    private Task _rested = Task.CompletedTask;

    private sealed record Requests(HashSet<KeyFilter> Filters, HashSet<int> Partitions);

    /// <param name="Parts">Null for a partition whose replica has stopped.</param>
    private sealed record Scanned(
        Dictionary<int, PartitionListing?> Parts,
        Dictionary<KeyFilter, List<(int Partition, Item Item)>> Matches
    );

    /// <summary>Lists a state that is no older than this call.</summary>
    /// <param name="partitions">In ascending order.</param>
    /// <returns>Null if one of the replicas has stopped, or needed the memory of its snapshot.</returns>
    public async Task<Listing?> List(KeyFilter filter, int[] partitions)
    {
        Task<Scanned> scan;
        lock (_lock)
        {
            if (_waiting is null)
            {
                var rested = new TaskCompletionSource();
                _waiting = new([], []);
                (_next, _rested) = (ScanAfter(_rested, rested, _waiting), rested.Task);
            }
            _waiting.Filters.Add(filter);
            _waiting.Partitions.UnionWith(partitions);
            scan = _next!;
        }

        var scanned = await scan.ConfigureAwait(false);
        var parts = partitions.Select(p => scanned.Parts[p]).OfType<PartitionListing>().ToArray();
        if (parts.Length < partitions.Length)
            return null;
        var matches = scanned.Matches[filter];
        return new(
            Array.ConvertAll(parts, part => part.At),
            matches.Count < MaxCollected
                ? matches.Where(m => Array.BinarySearch(partitions, m.Partition) >= 0).Select(m => m.Item)
                : parts.SelectMany(part => part.Items).Where(item => filter.Matches(item.Key.Span))
        );
    }

    private async Task<Scanned> ScanAfter(Task previous, TaskCompletionSource rested, Requests requests)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        lock (_lock)
            (_waiting, _next) = (null, null);

        var start = Stopwatch.GetTimestamp();
        try
        {
            var parts = await Task.WhenAll(requests.Partitions.Select(async p => (p, await history.List(p, null))));
            return await Task.Factory.StartNew(
                () => Scan(parts.ToDictionary(), requests.Filters),
                default,
                TaskCreationOptions.HideScheduler,
                new OwnThreadScheduler("failover-list")
            );
        }
        catch (SnapshotRevokedException)
        {
            return new(requests.Partitions.ToDictionary(p => p, PartitionListing? (_) => null), []);
        }
        finally
        {
            // Limits listings to half a core.
            _ = Task.Delay(Stopwatch.GetElapsedTime(start))
                .ContinueWith(_ => rested.SetResult(), TaskScheduler.Default);
        }
    }

    private static Scanned Scan(Dictionary<int, PartitionListing?> parts, HashSet<KeyFilter> filters)
    {
        var matches = filters.ToDictionary(filter => filter, _ => new List<(int, Item)>());
        var index = new FilterIndex<List<(int, Item)>>();
        foreach (var (filter, items) in matches)
            index.Add(filter, items);

        foreach (var (partition, part) in parts)
        {
            foreach (var item in part?.Items ?? [])
                index.Visit(item.Key.Span, (partition, item), Collect);
        }

        // Otherwise the garbage collector frees the snapshots after the last watcher.
        if (
            matches.Values.All(items => items.Count < MaxCollected && !items.Exists(match => match.Item2.Value.IsLarge))
        )
        {
            foreach (var part in parts.Values)
                part?.Unpin();
        }

        return new(parts, matches);

        static void Collect(List<(int, Item)> items, (int, Item) item)
        {
            if (items.Count < MaxCollected)
                items.Add(item);
        }
    }
}
