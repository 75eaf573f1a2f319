using Failover.Core.Store;
using Failover.Node.Feed;

namespace Failover.Fixtures;

/// <summary>A partition's map that reports to a feed as a replica does. Locking the feed stands in for the event loop.</summary>
internal sealed class FedMap
{
    private readonly ReplicatedMap _map = new(new Core.Tests.CheckedPool { MovesPages = true });
    private readonly PartitionFeed _sink;

    public FedMap(ChangeFeed feed, int partition = 0)
    {
        Feed = feed;
        _map.Changes = _sink = feed.History.Attach(new(partition), Position.Zero, List);
    }

    public ChangeFeed Feed { get; }

    public Epoch Epoch { get; set; } = new(1);

    public Position Last => _sink.Last;

    public bool IsPinned => _map.Entries.Pages!.Pinned > 0;

    public int Listings { get; private set; }

    /// <summary>Listings wait for it.</summary>
    public Task Ready { get; set; } = Task.CompletedTask;

    public CommandResult Apply(Command command)
    {
        lock (Feed)
        {
            var at = new Position(Epoch, _sink.Last.Sequence + 1);
            var result = _map.Apply(command, at.Version);
            _sink.Applied(at);
            _sink.Publish();
            return result;
        }
    }

    public void Put(string key, object value) => Apply(new Command.Put(key, $"{value}"));

    public void InstallSnapshot(Position at) => _sink.Reset(at);

    public void Stop() => _sink.Detach();

    public StoredValue? Find(Bytes key) => _map.Find(key);

    public StoredMap Snapshot() => _map.Snapshot();

    private async Task<PartitionListing> List(Bytes? key)
    {
        await Ready;
        lock (Feed)
        {
            Listings++;
            return PartitionListing.Of(_map.Entries, _map.Entries.Time, _sink.Last, key);
        }
    }
}
