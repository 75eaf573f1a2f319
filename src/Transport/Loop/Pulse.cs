using Akka.Actor;

namespace Failover.Transport.Loop;

/// <summary>Checks that the event loops respond.</summary>
internal static class Pulse
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);

    /// <returns>A description of the failure; null if both respond.</returns>
    public static async Task<string?> Missing(ActorSystem system)
    {
        if (system.WhenTerminated.IsCompleted)
            return "its actors have terminated";
        foreach (var thread in (string[])[LoopDispatcher.Heartbeats, LoopDispatcher.Data])
        {
            var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            LoopDispatcher.LoopOf(system, thread).Post(turn.SetResult);
            if (await Task.WhenAny(turn.Task, Task.Delay(MaxWait)) != turn.Task)
                return $"its {thread} thread has made no progress for {MaxWait.TotalSeconds} s";
        }

        return null;
    }
}
