using Failover.Core.Store;

namespace Failover.Core.Tests.Execution;

public sealed class EarlyReplyTests : ExecutionStories
{
    private const string Pipeline = "++++++++";

    public EarlyReplyTests()
    {
        GivenExecuting();
        Submits("+");
        Commits();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_pipeline_is_answered_when_all_have_stored_it_and_applied_afterwards(bool standbyIsFirst)
    {
        Submits(Pipeline);

        Replies([], standbyIsFirst ? Acks(ReplicaB, 10) : Persisted(1, 10));
        var effects = standbyIsFirst ? Persisted(1, 10) : Acks(ReplicaB, 10);

        Replies(["23456789"], effects);
        Assert.Contains(ScheduleFlush, effects);
        Assert.Equal(2, Replica.Commit);
        var notice = Assert.Single(Flushes().OfType<ReplicaEffect.Send>());
        Assert.Equal(10, Assert.IsType<ReplicaMessage.Replicate>(notice.Message).Commit);
    }

    [Fact]
    public void A_read_before_the_flush_sees_the_answered_writes()
    {
        var read = new Command.Execute("?", IsReadOnly: true);
        Submits(Pipeline);
        Assert.NotNull(Replica.TryRead(read, Replica.Now));
        Commits();

        Assert.Null(Replica.TryRead(read, Replica.Now));
        Replies(["9"], Step(new ReplicaInput.Write(default, read, null)));
    }

    [Fact]
    public void A_queued_retry_gets_the_whole_reply_and_is_not_executed()
    {
        Submits(Pipeline, Session(1));
        Submits(Pipeline, Session(1));
        Commits();

        Replies(["23456789"], Flushes());
        Assert.Equal(Pos(1, 10), Replica.Last);
    }

    [Fact]
    public void A_primary_that_is_deposed_before_the_flush_keeps_the_commit()
    {
        Submits(Pipeline);
        Commits();

        Replies([], Enters(ViewOf(2, ReplicaB, ReplicaA)));

        Assert.Equal((ReplicaRole.Standby, 10), (Replica.Role, Replica.Commit));
    }

    [Fact]
    public void The_reply_still_waits_for_the_lease()
    {
        Submits(Pipeline);
        Holds(0);

        Replies([], [.. Commits(), .. Flushes()]);
        Replies(["23456789"], Holds(1e9));
    }

    [Fact]
    public void Requests_that_arrive_before_the_flush_join_the_next_batch()
    {
        for (var i = 0; i < 8; i++)
            Submits("+");
        Replies(["2"], Commits());

        Assert.Empty(Logged(Step(ReplicaInput.ApplyAnswered.Instance)));
        Assert.Equal(3, Replica.Commit);
        Assert.Equal(8, Logged(Submits("+")).Length);
    }

    [Fact]
    public void A_short_pipeline_is_applied_first()
    {
        Submits(Pipeline[1..]);

        Replies(["2345678"], Commits());
        Assert.Equal(9, Replica.Commit);
    }
}
