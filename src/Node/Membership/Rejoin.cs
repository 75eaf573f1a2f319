using Akka.Actor;

namespace Failover.Node.Membership;

/// <summary>Ends this run of the node as a removal from the cluster would, so that the next run joins again.</summary>
internal static class Rejoin
{
    public static void Begin(ActorSystem system)
    {
        ShutdownWatchdog.EndWithin(ShutdownWatchdog.Orderly);
        _ = CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
    }
}
