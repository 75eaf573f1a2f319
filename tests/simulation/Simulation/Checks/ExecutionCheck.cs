using Failover.Core.Store;
using Failover.Simulation.Execution;
using Failover.Simulation.Nodes;

namespace Failover.Simulation.Checks;

/// <summary>
/// Checks what one replica executes as a primary. Together its rules keep a client's retries from draining a queue: nothing
/// executes after a timeout, nothing is consumed after a cancellation, and nothing executes while earlier replies are owed.
/// </summary>
internal sealed class ExecutionCheck(World world, IReadOnlyDictionary<RequestToken, PendingRequest> unanswered)
{
    public const string TimeoutRule = "nothing executes after its timeout";
    public const string ConsumerRule = "no consumed element goes missing";

    /// <summary>The cancellations that the replica has received.</summary>
    private readonly HashSet<RequestToken> _cancellations = [];

    /// <summary>The requests that it has executed, and not answered.</summary>
    private readonly HashSet<(Bytes Client, long Request)> _owed = [];

    public void Delivered(ReplicaInput input)
    {
        if (input is ReplicaInput.Write { IsAbandoned: true } write)
            _cancellations.Add(write.Token);
    }

    /// <param name="appended">The entries that the step added as a primary.</param>
    public void Stepped(List<LogEntry> appended, List<ReplicaEffect> effects)
    {
        RemoveAnswered(effects);
        var owed = _owed.Count;
        foreach (var entry in appended)
        {
            if (entry.Decode() is not (var command, { } session))
                continue;
            if (world.Workload.TimedOut.Contains(IdOf(session)))
                throw new Violation(TimeoutRule, $"{entry.Position} executes {session}");
            if (owed > 0)
                throw new Violation(ConsumerRule, $"{entry.Position} executes while {owed} replies are owed");
            if (command is Command.Effects { Result: CommandResult.Reply reply } && IsCancelledTake(session, reply))
                throw new Violation(ConsumerRule, $"{entry.Position} consumes for {session}, whose client has left");
            _owed.Add(IdOf(session));
        }

        if (appended.Count > 0)
            RemoveAnswered(effects);
    }

    private static (Bytes, long) IdOf(SessionStamp session) => (session.Client, session.Request);

    private void RemoveAnswered(List<ReplicaEffect> effects)
    {
        foreach (var effect in effects)
        {
            if (effect is not ReplicaEffect.Response answer)
                continue;
            _cancellations.Remove(answer.Token);
            if (
                answer.Outcome is RequestOutcome.Written or RequestOutcome.NotPrimary
                && unanswered.GetValueOrDefault(answer.Token)?.Input is ReplicaInput.Write { Session: { } session }
            )
                _owed.Remove(IdOf(session));
        }
    }

    private bool IsCancelledTake(SessionStamp session, CommandResult reply) =>
        _cancellations.Any(token =>
            unanswered[token].Input is ReplicaInput.Write { Session: { } cancelled, Command: Command.Execute request }
            && IdOf(cancelled) == IdOf(session)
            && Script.Of(request)[0].Consumes
        )
        && Script.Replies(reply)[0] != Script.Skipped;
}
