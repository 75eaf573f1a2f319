using Akka.Actor;
using Akka.Cluster;
using Failover.Core.Detection;
using Failover.Core.Voting;
using Failover.Node.Heartbeats;
using Failover.Node.Hosting;

namespace Failover.Node.Tests.Hosting;

public sealed class SettledGossipTests
{
    [Fact]
    public async Task Gossip_slows_down_only_while_all_members_agree_and_send_heartbeats()
    {
        using var system = ActorSystem.Create(
            "settled",
            """
            akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            """
        );
        var cluster = Cluster.Get(system);
        using var inbox = Inbox.Create(system);
        cluster.Subscribe(inbox.Receiver, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberUp));
        cluster.Join(cluster.SelfAddress);
        var member = ((ClusterEvent.MemberUp)await inbox.ReceiveAsync(TimeSpan.FromSeconds(20))).Member;
        var agreed = new ClusterEvent.CurrentClusterState().Copy(members: [member], seenBy: [member.Address]);
        var (state, peerStatuses) = (agreed, new PeerStatusTable());
        var settled = new SettledCluster(() => state, peerStatuses);

        Assert.True(IsSettled(agreed, Verdict.Alive));
        Assert.False(IsSettled(agreed, Verdict.Suspected));
        Assert.False(IsSettled(agreed, Verdict.Alive, Verdict.Alive));
        Assert.False(IsSettled(agreed.Copy(seenBy: []), Verdict.Alive));
        Assert.False(IsSettled(agreed.Copy(unreachable: [member]), Verdict.Alive));
        Assert.False(IsSettled(agreed.Copy(members: [member.Copy(MemberStatus.Leaving)]), Verdict.Alive));
        Assert.True(IsSettled(agreed, Verdict.Alive));

        bool IsSettled(ClusterEvent.CurrentClusterState membership, params Verdict[] nodes)
        {
            state = membership;
            peerStatuses.Publish(
                nodes
                    .Index()
                    .ToDictionary(
                        node => new NodeId($"n{node.Index}"),
                        node => new PeerStatus(null, null, 0, HeartbeatLinkState.Connected, node.Item)
                    )
            );
            return settled.IsSettled();
        }
    }
}
