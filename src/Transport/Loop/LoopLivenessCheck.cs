using Akka.Actor;

namespace Failover.Transport.Loop;

/// <summary>Checks that the event loops respond.</summary>
internal static class LoopLivenessCheck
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
            await turn.Task.WaitAsync(MaxWait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!turn.Task.IsCompleted)
                return $"its {thread} thread has made no progress for {MaxWait.TotalSeconds} s";
        }

        return null;
    }
}
