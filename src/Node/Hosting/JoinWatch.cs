using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Failover.Node.Membership;

namespace Failover.Node.Hosting;

/// <summary>Restarts a node whose join the cluster has lost. Akka.NET lets an actor system join only once.</summary>
/// <remarks>
/// 1. A member welcomes this node. 2. That member dies before it gossips the join. 3. The others ignore gossip from an unknown node, so it
/// stays Joining forever. It still serves, but can neither host the Monitor nor leave.
/// </remarks>
internal sealed class JoinWatch : ReceiveActor, IWithTimers
{
    /// <summary>The consecutive gossip rounds without a reply from any member, after which the node restarts.</summary>
    private const int Rounds = 50;

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private int _ignored;

    /// <param name="round">How often members gossip.</param>
    /// <param name="canBeSpared">Whether the formation stays available while this node restarts.</param>
    public JoinWatch(TimeSpan round, Func<bool> canBeSpared)
    {
        Receive<Look>(_ =>
        {
            if (_cluster.SelfMember.Status == MemberStatus.Up)
                Context.Stop(Self);
            _ignored = IsIgnored(_cluster.State) && canBeSpared() ? _ignored + 1 : 0;
            if (_ignored == Rounds)
                End();
        });
        Timers.StartPeriodicTimer(nameof(Look), new Look(), round);
    }

    /// <summary>Set by the base class.</summary>
    public ITimerScheduler Timers { get; set; } = null!;

    private bool IsIgnored(ClusterEvent.CurrentClusterState state) =>
        _cluster.SelfMember.Status == MemberStatus.Joining
        && state.Members.Except(state.Unreachable).Where(m => m.Status == MemberStatus.Up).ToArray() is [_, ..] members
        && !members.Any(member => state.SeenBy.Contains(member.Address));

    private static void End()
    {
        Context.GetLogger().Warning("no cluster member has acknowledged that this node joined");
        Rejoin.Begin(Context.System);
    }

    private sealed record Look;
}
