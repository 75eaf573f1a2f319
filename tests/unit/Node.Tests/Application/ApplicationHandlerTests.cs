using Akka.TestKit.Xunit;
using Failover.Core.Application;
using Failover.Messages;
using Failover.Node.Application;
using Failover.Node.Configuration;
using Failover.Node.Membership;

namespace Failover.Node.Tests.Application;

public sealed class ApplicationHandlerTests : TestKit
{
    [Fact]
    public async Task A_program_learns_an_IPv6_address_as_a_host_without_brackets()
    {
        var directory = new PeerDirectory(Sys);
        var (self, other) = (new NodeId("app1"), new NodeId("app2"));
        directory.Add(
            new NodeInfo(other, new Incarnation(1), ["data"], "akka.tcp://failover@[2001:db8::2]:4053", "", "", 1, "1")
        );
        ImmutableArray<string> program = ["sh", "-c", "echo $FAILOVER_PRIMARY_HOST $FAILOVER_OTHERS; exit 1"];
        var settings = new HandlerSettings(
            program,
            program,
            Timeout: TimeSpan.FromMinutes(1),
            Wait: TimeSpan.Zero,
            Repeat: TimeSpan.Zero,
            Failures: 1,
            Recoveries: 1
        );

        var result = await new ApplicationHandler(self, settings, "", directory).Run(
            new DesiredRole(ApplicationRole.Standby, new Epoch(1), other),
            new ApplicationStep.Call(ApplicationRole.Standby, HandlerAction.Follow, []),
            set: null,
            CancellationToken.None
        );

        Assert.Equal("exit 1: '2001:db8::2 app2=2001:db8::2'", result.Failure);
    }
}
