using Failover.Node.Feed;

namespace Failover.Node.Tests.Feed;

/// <summary>Watches of partitions that are on several nodes. A key's third character is its partition.</summary>
public sealed class MovingReplicaTests
{
    private readonly ChangeFeed[] _nodes = [.. Enumerable.Range(0, 3).Select(_ => new ChangeFeed(TimeProvider.System))];
    private readonly FakeSources _sources;

    public MovingReplicaTests() => _sources = new(_nodes);

    [Fact]
    public async Task A_prefix_is_listed_whole_with_one_stream_per_node()
    {
        FedMap[] maps = [new(_nodes[1], 0), new(_nodes[0], 1), new(_nodes[1], 2), new(_nodes[0], 3)];
        foreach (var (partition, map) in maps.Index())
            map.Put($"a/{partition}", 1);
        var watch = Watch(4);

        string[] listed = [await watch.Next(), await watch.Next(), await watch.Next(), await watch.Next()];
        await watch.Expect("Complete");
        maps[2].Put("a/2", 2);

        await watch.Expect("a/2=2");
        Assert.Equal(["a/0=1", "a/1=1", "a/2=1", "a/3=1"], listed.Order());
        Assert.Equal(["0:1,3", "1:0,2"], _sources.Opened.Order());
    }

    [Fact]
    public async Task A_stopped_replica_is_read_to_its_end_and_its_successor_continues()
    {
        var old = new FedMap(_nodes[0]);
        var watch = Watch(1);
        await watch.Expect("Complete");

        old.Put("a/0", 1);
        old.Put("b", 1);
        var successor = new FedMap(_nodes[1]);
        successor.InstallSnapshot(old.Last);
        old.Stop();
        successor.Put("a/0", 2);

        await watch.Expect("a/0=1");
        Assert.Equal("a/0=2", await watch.NextChange());
    }

    [Fact]
    public async Task A_replica_that_starts_does_not_interrupt_the_others()
    {
        var map = new FedMap(_nodes[0]);
        var watch = Watch(1);
        await watch.Expect("Complete");
        var position = watch.Id;

        map.Put("a/0", 1);
        new FedMap(_nodes[0], 1).InstallSnapshot(new(new(1), 7));

        await watch.Expect("a/0=1");
        await Watch(1, position).Expect("Progress", "a/0=1");
    }

    [Fact]
    public async Task A_resume_finds_the_replica_that_has_the_history_of_each_partition()
    {
        FedMap[] old = [new(_nodes[2], 0), new(_nodes[1], 1)];
        var first = Watch(2);
        await first.Expect("Complete");
        foreach (var (partition, map) in old.Index())
        {
            map.Put($"a/{partition}", 1);
            new FedMap(_nodes[0], partition).InstallSnapshot(map.Last);
        }

        var second = Watch(2, first.Id);

        Assert.Equal(["a/0=1", "a/1=1"], new[] { await second.NextChange(), await second.NextChange() }.Order());
    }

    [Fact]
    public async Task Changes_that_no_replica_has_are_a_gap()
    {
        var old = new FedMap(_nodes[1]);
        var watch = Watch(1);
        await watch.Expect("Complete");

        new FedMap(_nodes[2]).InstallSnapshot(new(old.Epoch, 5));
        old.Stop();

        await watch.Expect("compacted");
    }

    [Fact]
    public async Task A_replica_that_returns_empty_does_not_repeat_its_earlier_changes()
    {
        var (old, other) = (new FedMap(_nodes[0]), new FedMap(_nodes[1]));
        old.Put("a/0", "1");
        var first = Watch(1);
        await first.Expect("a/0=1", "Complete");
        old.Put("a/0", "\"lost\"");
        old.Stop();
        other.Stop();

        var again = new FedMap(_nodes[0]);
        again.Put("a/0", 1);
        again.Put("a/0", 2);

        await Watch(1, first.Id).Expect("Progress", "a/0=2");
    }

    [Fact]
    public async Task A_partition_without_a_replica_is_reported_and_holds_up_no_other()
    {
        FedMap[] maps = [new(_nodes[0], 0), new(_nodes[1], 1)];
        var watch = Watch(2);
        await watch.Expect("Complete");

        maps[1].Stop();
        Assert.Equal("Unavailable", await watch.NextChange());
        maps[0].Put("a/0", 1);
        Assert.Equal("a/0=1", await watch.NextChange());
        new FedMap(_nodes[2], 1).Put("a/1", 1);

        Assert.Equal(("Available", "a/1=1"), (await watch.NextChange(), await watch.NextChange()));
    }

    [Fact]
    public async Task A_listing_that_would_repeat_keys_ends_with_a_gap()
    {
        var (listed, stalled) = (new FedMap(_nodes[0], 0), new FedMap(_nodes[1], 1) { Ready = Task.Delay(-1) });
        listed.Put("a/0", 1);
        var watch = Watch(2);
        await watch.Expect("a/0=1");

        _ = new FedMap(_nodes[0], 1);
        stalled.Stop();

        await watch.Expect("compacted");
    }

    private WatchConsumer Watch(int partitions, string? after = null) =>
        new(_sources, TimeProvider.System, new("a/", IsPrefix: true), after, partitions);
}
