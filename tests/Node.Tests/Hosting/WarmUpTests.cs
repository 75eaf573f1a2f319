using Failover.Node.Hosting;

namespace Failover.Node.Tests.Hosting;

public sealed class WarmUpTests : Akka.TestKit.Xunit2.TestKit
{
    [Fact]
    public void It_gets_as_far_as_the_second_primarys_first_answer() => Assert.True(WarmUp.Run(Sys));
}
