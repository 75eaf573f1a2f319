using Akka.Actor;

namespace Failover.Transport.Loop;

/// <summary>Whether a node's own threads still do what they are given.</summary>
internal static class Pulse
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    /// <returns>What does not work any more; null if all is well.</returns>
    public static async Task<string?> Missing(ActorSystem system)
    {
        if (system.WhenTerminated.IsCompleted)
            return "its actors have ended";
        foreach (var thread in (string[])[LoopDispatcher.Lifeline, LoopDispatcher.Data])
        {
            var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            LoopDispatcher.LoopOf(system, thread).Post(turn.SetResult);
            if (await Task.WhenAny(turn.Task, Task.Delay(Patience)) != turn.Task)
                return $"its thread for {thread} has done nothing for {Patience.TotalSeconds} s";
        }

        return null;
    }
}
