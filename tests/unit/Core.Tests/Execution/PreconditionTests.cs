using Failover.Core.Store;

namespace Failover.Core.Tests.Execution;

/// <summary>The conditions under which a primary executes a request.</summary>
public sealed class PreconditionTests : ExecutionStories
{
    [Fact]
    public void The_fast_read_path_closes_when_the_lease_expires()
    {
        var read = new Command.Execute("?", true);
        GivenExecuting();
        Holds(lease: 300);

        Assert.NotNull(Replica.TryRead(read, Now + Ms(299)));
        Assert.Null(Replica.TryRead(read, Now + Ms(300)));
    }

    [Fact]
    public void A_slow_script_starts_only_when_the_writes_before_it_are_committed()
    {
        GivenExecuting();
        Submits("+");
        Submits("+");
        var queued = Submits("s");

        // This commits the first write, and begins a batch with the second one and the script.
        Assert.Empty(queued.Concat(Commits()).OfType<ReplicaEffect.RunDetached>());

        Finishes(Commits());
        Replies(["3"], Commits());
    }

    [Fact]
    public void A_slow_script_of_an_earlier_epoch_neither_delays_nor_overwrites_a_write()
    {
        GivenExecuting();
        var started = Submits("s");
        Enters(ViewOf(2, ReplicaA));
        Commits();

        Replies(["12"], [.. Submits("++"), .. Commits()]);

        Assert.Empty(Logged(Finishes(started)));
        Replies(["2"], Submits("?"));
    }
}
