using Failover.Node.Hosting;

namespace Failover.Node.Tests.Hosting;

public sealed class WarmUpTests : Akka.TestKit.Xunit.TestKit
{
    [Fact]
    public void A_stand_in_replaces_the_primary_of_a_formation_with_recorded_members()
    {
        var state = WarmUp.Run(Sys);

        Assert.NotNull(state);
        Assert.Equal(3, state.Members.Count);
        Assert.Contains("a, which ran the Monitor, is also down", state.History.SelectMany(entry => entry.Evidence));
    }
}
