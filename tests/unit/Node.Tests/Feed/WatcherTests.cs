using Failover.Core.Store;
using Failover.Node.Feed;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Feed;

public sealed class WatcherTests
{
    private const int HistoryBytes = 4 * HistoryBlock.Capacity;
    private static readonly string Kilobyte = new('1', 1024);

    private readonly FakeTimeProvider _time = new();
    private readonly FedMap _map;

    public WatcherTests() => _map = Node();

    [Fact]
    public async Task An_entry_yields_the_last_state_of_each_key()
    {
        _map.Put("a/0", 0);
        var watch = Watch(_map);
        await watch.Expect("a/0=0", "Complete");

        Execute(
            1,
            new(EffectKind.Set, "a/1", Operand: "1"),
            new(EffectKind.Expire, "a/0"),
            new(EffectKind.Set, "a/1", Operand: "2")
        );
        _map.Apply(new Command.Delete("a/1"));

        await watch.Expect("a/1=2", "a/0 expired", "a/1=");
    }

    [Fact]
    public async Task A_flush_yields_a_deletion_of_each_key()
    {
        _map.Put("a/0", 0);
        var watch = Watch(_map);
        await watch.Expect("a/0=0", "Complete");

        Execute(1, new Effect(EffectKind.Flush, Number: DatabaseSet.All.Bits));

        await watch.Expect("a/0=");
    }

    [Fact]
    public async Task A_flush_of_too_many_keys_to_report_is_a_gap()
    {
        _map.Put("a/0", 0);
        Execute(
            1,
            [
                .. Enumerable
                    .Range(0, ReplicatedMap.MaxReportedFlush)
                    .Select(i => new Effect(EffectKind.Set, $"{i}", Operand: "1")),
            ]
        );
        var watch = Watch(_map);
        await watch.Expect("a/0=0", "Complete");
        var before = watch.Id;

        Execute(2, new Effect(EffectKind.Flush, Number: DatabaseSet.All.Bits));
        _map.Put("a/1", 1);

        await watch.Expect("compacted");
        await Watch(_map, after: before).Expect("compacted", "a/1=1", "Complete");
    }

    [Fact]
    public async Task A_listing_hides_expired_keys()
    {
        Execute(9, new Effect(EffectKind.Set, "a/", Number: 8, "1"));

        await Watch(_map).Expect("Complete");
        await new WatchConsumer(_map.Feed, new("a/", IsPrefix: false)).Expect("a/=");
    }

    [Fact]
    public async Task A_slow_watcher_gets_a_gap_and_an_idle_one_does_not()
    {
        var (slow, idle) = (Watch(_map, "noise"), Watch(_map));
        await slow.Expect("Complete");
        await idle.Expect("Complete");

        Flood(Kilobyte);
        _map.Put("a/1", 1);

        await slow.Expect("compacted");
        await Watch(_map, after: idle.Id).Expect("compacted", "a/1=1", "Complete");
        await idle.Expect("a/1=1");
    }

    [Fact]
    public async Task A_heartbeat_keeps_an_idle_position_resumable()
    {
        var idle = Watch(_map);
        await idle.Expect("Complete");
        var beat = idle.Expect("Progress");

        Flood(Kilobyte);
        _time.Advance(WatchConsumer.Heartbeat);
        await beat;
        _map.Put("a/1", 1);

        await Watch(_map, after: idle.Id).Expect("Progress", "a/1=1");
    }

    [Fact]
    public async Task Large_values_do_not_evict_the_history_of_other_keys()
    {
        var (large, small, value) = (Watch(_map, "noise"), Watch(_map), new string('1', 10_000));
        await large.Expect("Complete");
        await small.Expect("Complete");

        _map.Put("a/1", 1);
        Flood(value);
        _map.Put("a/2", value);

        await large.Expect("compacted");
        await small.Expect("a/1=1", $"a/2={value}");
    }

    [Fact]
    public async Task A_long_queue_does_not_evict_a_large_document()
    {
        var (watch, value) = (Watch(_map), new string('1', 10_000));
        await watch.Expect("Complete");
        _map.Put("a/1", value);

        Execute(1, DataType.List.FromJson("queue", $"[\"{new string('x', 2 * HistoryBytes)}\"]")!.Value);

        await watch.Expect($"a/1={value}");
    }

    [Fact]
    public async Task A_node_that_is_behind_says_so_and_repeats_nothing()
    {
        _map.Put("a/1", 1);
        var (first, behind) = (Watch(_map), Node());
        await first.Expect("a/1=1", "Complete");

        var second = Watch(behind, after: first.Id);
        var notice = second.Expect("Unavailable");
        _time.Advance(Watcher.CatchUpTimeout);
        await notice;
        behind.Put("a/1", 1);
        behind.Put("a/1", 2);

        await second.Expect("Available", "Progress", "a/1=2");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_position_that_a_forced_failover_lost_is_a_gap(int entriesSince)
    {
        _map.Put("a/1", 1);
        _map.Put("a/1", 2);
        var (first, forced) = (Watch(_map), Node());
        await first.Expect("a/1=2", "Complete");

        forced.Epoch = new(2);
        for (var i = 0; i < entriesSince; i++)
            forced.Put("a/2", 7);

        await Watch(forced, after: first.Id).Expect("diverged", "a/2=7", "Complete");
        await Watch(_map, "b/", first.Id).Expect("foreign", "Complete");
    }

    [Fact]
    public async Task A_snapshot_interrupts_a_waiting_watcher()
    {
        var watch = Watch(_map);
        await watch.Expect("Complete");
        var gap = watch.Expect("compacted");

        _map.InstallSnapshot(new(_map.Epoch, 5));

        await gap;
    }

    [Fact]
    public async Task A_thousand_watchers_share_their_listings()
    {
        var ready = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _map.Ready = ready.Task;
        for (var i = 0; i < 1000; i++)
            _map.Put($"{i}/k", i);

        var listed = Task.WhenAll(
            Enumerable.Range(0, 1000).Select(i => Watch(_map, $"{i}/").Expect($"{i}/k={i}", "Complete"))
        );
        ready.SetResult();
        await listed;

        Assert.InRange(_map.Listings, 1, 2);
    }

    [Fact]
    public async Task A_watcher_that_has_listed_small_values_pins_no_pages()
    {
        _map.Put("a/0", 0);

        await Watch(_map).Expect("a/0=0", "Complete");

        Assert.False(_map.IsPinned);
    }

    [Fact]
    public async Task A_prefix_with_too_many_keys_to_collect_is_listed_whole()
    {
        const int keys = PrefixListings.MaxCollected + 1;
        for (var i = 0; i <= keys; i++)
            _map.Put(i == 0 ? "b" : $"a/{i}", 1);

        Assert.Equal(keys, (await _map.Feed.Listings.List(new("a/", IsPrefix: true), [0]))!.Items.Count());
    }

    [Fact]
    public void Other_keys_wake_no_watcher_and_allocate_nothing()
    {
        using var reader = new History.Reader(_map.Feed.History, new("a/", IsPrefix: true), [0]);
        reader.Read([]);
        var (waiting, sink) = (reader.More, _map.Feed.History[0]!);
        var item = new Item("ab", new Value(DataType.String, Kilobyte), 1, 0);
        Flood(Kilobyte);

        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 2000; i++)
        {
            sink.Changed(ChangeKind.Written, item);
            sink.Applied(sink.Last with { Sequence = sink.Last.Sequence + 1 });
            sink.Publish();
        }

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
        reader.Read([]);
        Assert.Same(waiting, reader.More);
    }

    /// <summary>Entries span blocks, the nodes interleave partitions differently, and they apply while the watcher reads.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Switching_nodes_after_any_event_misses_and_repeats_nothing(int seed)
    {
        var random = new Random(seed);
        var log = Enumerable.Range(0, 200).Select(Entry).ToArray();
        ChangeFeed[] feeds = [new(_time), new(_time)];
        var maps = Array.ConvertAll(feeds, feed => new FedMap[] { new(feed, 0), new(feed, 1) });
        var watch = new WatchConsumer(feeds[0], new("a/", IsPrefix: true), partitions: 2);
        await watch.Expect("Complete");

        var applying = Task.WhenAll(Apply(maps[0], log), Apply(maps[1], log.OrderBy(e => e.Partition)));
        var expected = log.SelectMany(e => e.Update.Entries)
            .Select(e => $"{e.Key}={e.Value}")
            .Where(e => e[0] == 'a')
            .ToArray();
        List<string> seen = [];
        while (seen.Count < expected.Length)
        {
            seen.Add(await watch.Next());
            if (random.Next(10) == 0)
                await (watch = new(feeds[random.Next(2)], new("a/", IsPrefix: true), watch.Id, 2)).Expect("Progress");
        }
        await applying;

        Assert.Equal(expected.OrderBy(e => e[2]), seen.OrderBy(e => e[2]));

        (int Partition, Command.Update Update) Entry(int n) =>
            (
                n % 2,
                new([
                    .. Enumerable
                        .Range(0, random.Next(1, 20))
                        .Select(i =>
                            random.Next(4) == 0
                                ? new($"a/{n % 2}/{i}", $"{n}")
                                : new KeyValuePair<Bytes, Bytes>($"b/{i}", Kilobyte)
                        ),
                ])
            );

        static Task Apply(FedMap[] node, IEnumerable<(int Partition, Command.Update Update)> entries) =>
            Task.Run(() => entries.ToList().ForEach(e => node[e.Partition].Apply(e.Update)));
    }

    private FedMap Node() => new(new ChangeFeed(_time, HistoryBytes));

    private void Flood(string value)
    {
        for (var i = 0; i < 2 * HistoryBytes / value.Length; i++)
            _map.Put("noise", value);
    }

    private void Execute(long time, params Effect[] effects)
    {
        var buffer = new PackedBuffer();
        Array.ForEach(effects, effect => effect.WriteTo(buffer));
        _map.Apply(new Command.Effects(time, buffer.Take(), CommandResult.None.Instance));
    }

    private static WatchConsumer Watch(FedMap map, string prefix = "a/", string? after = null) =>
        new(map.Feed, new(prefix, IsPrefix: true), after);
}
