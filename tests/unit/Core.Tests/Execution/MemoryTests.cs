using Failover.Core.Memory;
using Failover.Core.Store;
using Failover.Core.Voting;

namespace Failover.Core.Tests.Execution;

/// <summary>A replica that shares its node with another one. The data may take 100,000 bytes, and the log 6,000.</summary>
public sealed class MemoryTests : ExecutionStories
{
    private readonly NodeMemory _node = new(new MemoryBudget(192_000));
    private readonly MemoryAccount _other;

    public MemoryTests()
    {
        _other = _node.OpenAccount();
        Options = Options with { Memory = _node.OpenAccount() };
        GivenExecuting();
    }

    [Theory]
    [InlineData(192_000, false)]
    [InlineData(384L << 20, true)]
    [InlineData(1_000_000_007_000, false)]
    public void The_shares_add_up_to_the_total(long total, bool hasTwoSites)
    {
        var budget = new MemoryBudget(total) { HasTwoSites = hasTwoSites };

        Assert.InRange(Enum.GetValues<MemoryUse>().Sum(use => budget[use]), total - 10, total);
        Assert.Equal(hasTwoSites, budget[MemoryUse.Snapshots] >= budget[MemoryUse.Data]);
    }

    [Fact]
    public void One_partition_may_use_what_the_others_leave()
    {
        Submits(Put("a", 60_000));
        Replies(["Stored"], Commits());

        _other.Set(MemoryUse.Data, 40_000);

        Assert.Equal(UnavailabilityCause.Full, Replica.Status(Now).Unavailability);
        Replies(["Full"], Submits(Put("b", 1)));
        Submits(Put("a", 60_000));
        Replies(["Stored"], Commits());
    }

    [Fact]
    public void A_batch_in_flight_counts_for_the_other_partitions()
    {
        Submits(Put("a", 30_000));
        var inFlight = _other.UsedByOthers(MemoryUse.Data);
        Commits();

        Assert.InRange(inFlight, 30_000, 30_500);
        Assert.InRange(_other.UsedByOthers(MemoryUse.Data), 30_000, 30_500);
    }

    [Fact]
    public void A_write_that_an_in_sync_standby_could_not_hold_is_refused()
    {
        _node.PeerLimits = _node.PeerLimits.Add(C, 0);
        Submits(Put("a", 10_000));
        Replies(["Stored"], Commits());

        _node.PeerLimits = _node.PeerLimits.Add(B, 10_000);

        var refusal = Assert.Single(Submits(Put("b", 1)).OfType<ReplicaEffect.Response>()).Outcome;
        Assert.Equal(new RequestOutcome.Refused(RefusalKind.Full, $"{B} has 0 MiB of memory left for data"), refusal);
    }

    [Fact]
    public void A_slow_request_runs_again_if_other_partitions_have_taken_its_memory()
    {
        var started = Submits("s");
        _other.Set(MemoryUse.Data, 100_000);

        var ended = Finishes(started);

        Assert.Empty(Logged(ended));
        Assert.Single(ended.OfType<ReplicaEffect.RunDetached>());
    }

    [Fact]
    public void An_idle_replica_gives_up_log_entries_when_another_one_needs_its_part()
    {
        for (var i = 0; i < 10; i++)
        {
            Submits(Put("a", 400));
            Commits();
        }

        Assert.InRange(_node.UsedBy(MemoryUse.Log), 4_000, 6_000);
        _other.Set(MemoryUse.Log, 3_000);
        After(1);

        Assert.InRange(_other.UsedByOthers(MemoryUse.Log), 1_000, 3_000);
    }

    [Theory]
    [InlineData(2, false, 0, 200)]
    [InlineData(3, false, 4_000, 6_000)]
    [InlineData(2, true, 4_000, 6_000)]
    public void Old_entries_are_kept_only_while_a_copy_is_out_of_sync(int copies, bool isMoving, int min, int max)
    {
        Options = Options with { RetainedBytes = 25_600 };
        GivenExecuting();
        var view = Replica.View! with { Placement = isMoving ? [A, B, C] : [] };
        Step(new ReplicaInput.ViewCommitted(view, 1_000, null) { Copies = copies });
        for (var i = 0; i < 10; i++)
        {
            Submits(Put("a", 400));
            Commits();
        }

        Assert.InRange(Replica.Data.Log.Bytes, min, max);
    }

    [Fact]
    public void A_snapshot_waits_while_those_of_other_partitions_are_in_flight()
    {
        Submits(Put("a", 10_000));
        Commits();
        _other.Set(MemoryUse.Runtime, 2_000);

        Assert.Empty(Attaches(ReplicaC, Position.Zero).OfType<ReplicaEffect.Send>());
        Assert.True(Replica.NextDeadline > Now);

        _other.Set(MemoryUse.Runtime, 0);
        var sent = Assert.Single(Attaches(ReplicaC, Position.Zero).OfType<ReplicaEffect.Send>());
        Assert.IsType<ReplicaMessage.SnapshotPart>(sent.Message);
        Assert.InRange(_other.UsedByOthers(MemoryUse.Runtime), 10_000, 11_000);
    }

    [Fact]
    public void On_a_full_node_a_checkpoint_a_transfer_and_an_export_take_turns()
    {
        Submits(Put("a", 60_000));
        Commits();

        _node.Reserve(60_000);
        Assert.False(Replica.Memory.TryStartCheckpoint());
        _node.Reserve(-60_000);
        Assert.True(Replica.Memory.TryStartCheckpoint());

        Assert.Empty(Attaches(ReplicaC, Position.Zero).OfType<ReplicaEffect.Send>());
        Replica.Memory.OnCheckpointEnded();
        Assert.Single(Attaches(ReplicaC, Position.Zero).OfType<ReplicaEffect.Send>());

        Assert.False(Replica.Memory.TryStartCheckpoint());
    }

    [Fact]
    public void A_half_empty_node_sends_a_snapshot_during_a_checkpoint_and_counts_both()
    {
        Submits(Put("a", 30_000));
        Commits();

        Assert.True(Replica.Memory.TryStartCheckpoint());

        Assert.Single(Attaches(ReplicaC, Position.Zero).OfType<ReplicaEffect.Send>());
        Assert.InRange(_node.Reserved, 60_000, 61_000);
    }

    [Fact]
    public void The_writes_during_a_snapshot_are_kept_beyond_the_share_of_the_log()
    {
        Submits(Put("a", 10_000));
        Commits();
        Attaches(ReplicaC, Position.Zero);
        for (var i = 0; i < 20; i++)
        {
            Submits(Put("b", 1_000));
            Commits();
        }

        Assert.InRange(_node.UsedBy(MemoryUse.Log), 20_000, 24_000);
    }

    [Fact]
    public void A_snapshot_that_cannot_fit_is_refused_with_the_memory_that_it_needs()
    {
        GivenStarted();
        Reads(ViewOf(1, ReplicaB));
        var large = KeyValuePair.Create(new Bytes("k"), new StoredValue(new string('1', 140_000), 1));

        var refusal = Assert.Throws<InsufficientMemoryException>(() =>
            Receives(B, new ReplicaMessage.SnapshotPart(new(1), Pos(1, 9), 0, false, [large], [], []))
        );

        Assert.Contains("restart the node with more than", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_peer_limits_a_node_by_the_partitions_that_only_one_of_them_has()
    {
        var own = Report(A, limit: 100, (0, 10), (1, 20));

        var limits = PeerLimits.Of(own, [Report(B, 100, (1, 99), (2, 50)), Report(C, 100, (0, 99), (1, 99))]);

        Assert.Equal([new(B, 60)], limits);

        static NodeReport Report(NodeId node, long limit, params (int Partition, long Size)[] replicas) =>
            new(
                node,
                new(1),
                null,
                0,
                false,
                [
                    .. replicas.Select(r => new ReplicaReport(
                        new(r.Partition),
                        ReplicaA,
                        default,
                        default,
                        default,
                        0,
                        false,
                        default,
                        null
                    )
                    {
                        Size = r.Size,
                    }),
                ]
            )
            {
                DataLimit = limit,
            };
    }

    private static Command.Put Put(string key, int bytes) => new(key, new string('1', bytes));
}
