using Akka.Actor;

namespace Failover.Node.Heartbeats;

/// <summary>
/// Threads for what blocks and must not hold up the loop: few, short-lived. They are not the pool's, which under load may be
/// seconds behind.
/// </summary>
internal static class HeartbeatThread
{
    public static Thread Start(string name, ThreadStart body)
    {
        var thread = new Thread(body, 256 << 10)
        {
            IsBackground = true,
            Name = name,
            Priority = ThreadPriority.AboveNormal,
        };
        thread.Start();
        return thread;
    }

    /// <summary>Runs <paramref name="work"/>, then tells <paramref name="owner"/> how it ended.</summary>
    public static Thread Start(string name, Action work, IActorRef owner) =>
        Start(
            name,
            () =>
            {
                Exception? failure = null;
                try
                {
                    work();
                }
                catch (Exception e)
                {
                    failure = e;
                }

                owner.Tell(new Done(name, failure), ActorRefs.NoSender);
            }
        );

    /// <param name="Name">The name of the thread.</param>
    /// <param name="Failure">The exception of the work, if there was one.</param>
    public sealed record Done(string Name, Exception? Failure);
}
