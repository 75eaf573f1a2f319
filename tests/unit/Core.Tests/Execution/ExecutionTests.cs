using Failover.Core.Store;

namespace Failover.Core.Tests.Execution;

public sealed class ExecutionTests : ExecutionStories
{
    public ExecutionTests() => GivenExecuting();

    [Fact]
    public void A_pipeline_sees_its_own_writes_and_others_see_them_after_the_commit()
    {
        Replies([], Submits("+?+"));
        Replies(["0"], Submits("?"));
        Assert.Empty(Replica.TakeSnapshot().Entries);

        Replies(["112"], Commits());
        Replies(["2"], Submits("?"));
        Assert.Equal(Pos(1, 3), Replica.Last);
    }

    [Fact]
    public void A_retry_in_the_same_batch_is_not_executed()
    {
        Submits("+");
        Submits("++", Session(1));
        Submits("++", Session(1));
        Commits();

        Replies(["23", "23"], Commits());
        Replies(["RequestReused"], Submits("+", Session(1)));
    }

    [Fact]
    public void A_retry_gets_the_replies_of_the_entries_that_survived()
    {
        Restarts(Logged(Submits("+?++", Session(1)))[..2], Replica.Wall);

        Replies(["112"], Submits("+?++", Session(1)));
        Replies(["2"], Submits("?"));
    }

    [Fact]
    public void A_pipeline_is_answered_in_part_when_its_reply_is_large_or_its_time_is_up()
    {
        Replies([new string('0', 65_536)], Submits(new string('?', 70_000)));

        Replica.Executor = new Counter { IsTurnOver = true };
        Submits("+++");
        Replies(["1"], Commits());
    }

    [Fact]
    public void A_slow_script_holds_up_writes_but_not_reads()
    {
        var slow = Submits("s");
        Assert.Empty(Logged(Submits("+")));
        Replies(["0"], Submits("?"));

        Ends(slow);
        Replies(["1"], Commits());
        Replies(["2"], Commits());
    }

    [Fact]
    public void A_slow_script_of_an_earlier_epoch_is_discarded()
    {
        var slow = Submits("s");
        Replies(["NotPrimary"], Enters(ViewOf(2, ReplicaA)));
        Commits();

        Assert.Empty(Ends(slow));
    }

    [Fact]
    public void A_full_store_accepts_only_writes_that_do_not_grow_it()
    {
        var memory = new Memory.NodeMemory(new(3 << 20));
        Options = Options with { Memory = memory.OpenAccount() };
        GivenExecuting();
        Submits("+");
        Commits();
        memory.Add(Memory.MemoryUse.Data, memory.Budget[Memory.MemoryUse.Data]);

        Replies(["Full"], Submits(new Command.Put("k", "22")));
        Submits(new Command.Put("k", "2", Ttl: Ms(100)));
        Replies(["Stored"], Commits());
    }

    private ImmutableArray<ReplicaEffect> Ends(ImmutableArray<ReplicaEffect> started)
    {
        var request = Assert.Single(started.OfType<ReplicaEffect.RunDetached>()).Request;
        request.Run(new Counter(isDetached: true));
        return Step(new ReplicaInput.DetachedEnded(request));
    }
}
