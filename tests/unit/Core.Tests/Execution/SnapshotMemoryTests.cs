using Failover.Core.Memory;
using Failover.Core.Store;
using Failover.Core.Store.Pages;

namespace Failover.Core.Tests.Execution;

/// <summary>A node that is too full for a second version of its 900 kB of data. The shares are 1,000 kB for data and 310 kB for snapshots.</summary>
public sealed class SnapshotMemoryTests : ExecutionStories, ISlabSource
{
    private const int Keys = 90;

    private readonly NodeMemory _node;

    public SnapshotMemoryTests()
    {
        _node = new(new MemoryBudget(1_920_000), new SlabPool(this));
        Options = Options with { Memory = _node.OpenAccount(), Pages = _node.Pages, BatchBytes = 100_000 };
    }

    [Fact]
    public void Writes_wait_for_a_checkpoint_before_it_runs_out_of_memory()
    {
        GivenFullPrimary();
        Assert.True(Replica.Memory.TryStartCheckpoint());
        var checkpoint = Replica.TakeSnapshot(isRevocable: true).Entries;

        var written = Enumerable.Range(0, Keys).TakeWhile(i => TryOverwrite(i)).Count();

        Assert.InRange(written, 20, 40);
        Assert.InRange(_node.Shares(0)[(int)MemoryUse.Snapshots].Used, 200_000, 410_000);
        Assert.All(checkpoint.Values, value => Assert.Equal('1', (char)value.Json.Span[0]));
        Assert.InRange(Replica.NextDeadline!.Value - Now, Ms(1), WritePacer.MaxPause);
        Assert.Single(Logged(After(100)));
    }

    [Fact]
    public void A_checkpoint_that_hangs_loses_its_pages_before_the_node_runs_out_of_memory()
    {
        GivenFullPrimary();
        Assert.True(Replica.Memory.TryStartCheckpoint());
        var checkpoint = Replica.TakeSnapshot(isRevocable: true).Entries;

        OverwriteAll();

        Assert.Throws<SnapshotRevokedException>(() => MapCodec.Encode(checkpoint, 1_000).Count());
        Assert.Equal(0, _node.KeptBytes);
    }

    [Fact]
    public void Writes_do_not_wait_for_a_reader()
    {
        GivenFullPrimary();
        var listing = Replica.Committed;

        Assert.All(Enumerable.Range(0, Keys), i => Assert.True(TryOverwrite(i)));

        Assert.Throws<SnapshotRevokedException>(() => listing.Find("0"));
    }

    [Fact]
    public void A_listing_that_loses_its_pages_does_not_end_as_if_it_were_complete()
    {
        GivenFullPrimary();
        using var addresses = Replica.Committed.Database(0)!.Addresses.GetEnumerator();
        Assert.True(addresses.MoveNext());

        OverwriteAll();

        Assert.Throws<SnapshotRevokedException>(() =>
        {
            while (addresses.MoveNext()) { }
        });
    }

    [Fact]
    public void A_transfer_that_loses_its_pages_starts_over()
    {
        GivenFullPrimary();
        var first = PartIn(Attaches(ReplicaC, Position.Zero));

        OverwriteAll();
        var next = PartIn(Receives(C, new ReplicaMessage.SnapshotAck(new(1), ReplicaC, first.At, 0)));

        Assert.Equal((0, Replica.Last), (next.Index, next.At));

        static ReplicaMessage.SnapshotPart PartIn(ImmutableArray<ReplicaEffect> effects) =>
            Assert.Single(Sent<ReplicaMessage.SnapshotPart>(effects));
    }

    [Fact]
    public void A_standby_that_is_short_of_memory_delays_the_next_batch()
    {
        GivenStandby();
        Replica.Memory.Pacer.Pause(Ms(30), Now);
        var ack = Assert.Single(
            Sent<ReplicaMessage.Ack>(Receives(B, new ReplicaMessage.Replicate(new(1), Pos(1, 1), [], 1, Confirm: true)))
        );

        GivenExecuting();
        Receives(B, ack with { From = ReplicaB });

        Assert.Empty(Logged(Submits("+")));
        Assert.Empty(Logged(After(29)));
        Assert.Single(Logged(After(1)));
    }

    [Fact]
    public void An_outdated_replica_makes_room_for_a_snapshot_and_keeps_its_files_until_that_is_complete()
    {
        GivenOutdated();
        var reader = Replica.Committed;

        Assert.Empty(ReceivesPart(0).OfType<ReplicaEffect.Install>());
        Assert.Equal(Keys, Replica.Count);
        Assert.Empty(ReceivesPart(1).OfType<ReplicaEffect.Install>());

        Assert.Equal((0, 0, Position.Zero), (Replica.Count, _node.KeptBytes, Replica.Last));
        Assert.Throws<SnapshotRevokedException>(() => reader.Find("0"));
        Assert.False(Replica.Memory.TryStartCheckpoint());
        Assert.Single(ReceivesPart(2).OfType<ReplicaEffect.Install>());
        Assert.Equal(3, Replica.Count);
    }

    [Fact]
    public void A_replica_whose_data_is_only_on_disk_does_not_become_an_empty_primary()
    {
        GivenOutdated();
        ReceivesPart(0);
        ReceivesPart(1);

        var effects = Sees(ViewOf(2, ReplicaA));

        Assert.Empty(Logged(effects));
        Assert.Contains("restart the node", Replica.Fault, StringComparison.Ordinal);
    }

    byte[] ISlabSource.Allocate(int length) => new byte[length];

    void ISlabSource.Discard(ArraySegment<byte> part) { }

    void ISlabSource.Collapse(byte[] slab) { }

    void ISlabSource.Defer(Action free) => free();

    private static Command.Put PutOf(int key, char digit) => new($"{key}", new string(digit, 9_700));

    private static IEnumerable<T> Sent<T>(ImmutableArray<ReplicaEffect> effects) =>
        effects.OfType<ReplicaEffect.Send>().Select(send => send.Message).OfType<T>();

    private void GivenFullPrimary()
    {
        GivenExecuting();
        for (var i = 0; i < Keys; i++)
            Assert.True(TryOverwrite(i, '1'));
    }

    private void GivenOutdated()
    {
        GivenStandby();
        var entries = Enumerable.Range(0, Keys).Select(i => Executed(Pos(1, i + 2), PutOf(i, '1')));
        Receives(B, Replicate(1, Pos(1, 1), [.. entries], Keys + 1));
        Flushes();
        Sees(ViewOf(1, ReplicaB));
    }

    private ImmutableArray<ReplicaEffect> ReceivesPart(int index)
    {
        var entry = KeyValuePair.Create(new Bytes($"{index}"), new StoredValue(new string('2', 300_000), 1));
        return Receives(
            B,
            new ReplicaMessage.SnapshotPart(new(1), Pos(1, 999), index, index == 2, [entry], [new(new(1), 1)], [])
        );
    }

    /// <returns>False if the write has to wait.</returns>
    private bool TryOverwrite(int key, char digit = '2')
    {
        if (Logged(Submits(PutOf(key, digit))) is [])
            return false;
        Commits();
        return true;
    }

    private void OverwriteAll()
    {
        for (var i = 0; i < Keys; i++)
        {
            if (!TryOverwrite(i))
            {
                Assert.Single(Logged(After(Math.Ceiling(Replica.Memory.Pacer.PauseAfter(Now).TotalMilliseconds))));
                Commits();
            }

            // One write may cross the limit.
            Assert.InRange(_node.Headroom, -20_000, long.MaxValue);
        }
    }
}
