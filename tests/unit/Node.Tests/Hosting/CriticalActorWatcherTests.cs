using Akka.Actor;
using Failover.Node.Hosting;

namespace Failover.Node.Tests.Hosting;

public sealed class CriticalActorWatcherTests : Akka.TestKit.Xunit.TestKit
{
    [Fact]
    public async Task A_node_ends_with_the_first_actor_that_it_cannot_do_without()
    {
        var (one, other) = (CreateTestProbe(), CreateTestProbe("router"));
        var vital = Sys.ActorOf(Props.Create(() => new CriticalActorWatcher()));
        vital.Tell(new CriticalActorWatcher.Needed(one));
        vital.Tell(new CriticalActorWatcher.Needed(other));

        Sys.Stop(other);

        await Sys.WhenTerminated.WaitAsync(TimeSpan.FromSeconds(10));
    }
}
