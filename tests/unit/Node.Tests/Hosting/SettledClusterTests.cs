using Akka.Cluster;
using Failover.Core.Detection;
using Failover.Core.Voting;
using Failover.Node.Heartbeats;
using Failover.Node.Hosting;

namespace Failover.Node.Tests.Hosting;

public sealed class SettledClusterTests()
    : Akka.TestKit.Xunit.TestKit(
        "akka { actor.provider = cluster, remote.dot-netty.tcp { hostname = \"127.0.0.1\", port = 0 } }"
    )
{
    [Fact]
    public async Task It_is_settled_only_while_every_known_node_is_a_live_member()
    {
        var (cluster, peerStatuses) = (Cluster.Get(Sys), new PeerStatusTable());
        var settled = new SettledCluster(() => cluster.State, peerStatuses);
        Sees(Verdict.Alive);
        Assert.False(settled.IsSettled());

        await cluster.JoinAsync(cluster.SelfAddress);
        await AwaitAssertAsync(() => Assert.True(settled.IsSettled()), TimeSpan.FromSeconds(30));

        Sees(Verdict.Suspected);
        Assert.False(settled.IsSettled());
        Sees(Verdict.Alive, Verdict.Alive);
        Assert.False(settled.IsSettled());

        void Sees(params Verdict[] verdicts) =>
            peerStatuses.Publish(
                verdicts
                    .Index()
                    .ToDictionary(
                        v => new NodeId($"n{v.Index}"),
                        v => new PeerStatus(null, null, 0, HeartbeatLinkState.Connected, v.Item)
                    )
            );
    }
}
