using Failover.Core.Store;
using Failover.Simulation.Execution;
using Failover.Simulation.Nodes;

namespace Failover.Simulation.Checks;

/// <summary>Compares the answers to clients with the committed entries.</summary>
internal sealed class AnswerCheck(World world, PartitionLedger ledger)
{
    /// <summary>Acknowledged writes and where they stand.</summary>
    private readonly Dictionary<SessionStamp, long> _acknowledged = [];

    private Epoch _newestAcknowledged;
    private long _lastAcknowledged;
    private readonly Dictionary<Command, SessionStamp> _sessionOf = new(ReferenceEqualityComparer.Instance);

    /// <summary>Of all acknowledged writes, including lost ones.</summary>
    public long HighestVersion { get; private set; }

    public PendingRequest Submitted(ReplicaInput input, Action<RequestOutcome> answered)
    {
        if (input is ReplicaInput.Write { Session: { } session } write)
            ledger.Reference.Submitted(_sessionOf[write.Command] = session, write.Command);
        return new PendingRequest(input, answered, world.Now, _lastAcknowledged);
    }

    /// <summary>A command's logged result, and when it was committed; null if it never took effect.</summary>
    public (CommandResult Result, TimeSpan At)? OutcomeOf(Command command) =>
        _sessionOf.TryGetValue(command, out var session)
        && ledger.Reference.Find(session) is { Result: not CommandResult.SessionExpired } found
            ? (found.Result, ledger.CommittedAt.GetValueOrDefault(ledger.PositionAt(found.Sequence), world.Now))
            : null;

    public void Answered(ReplicaHost shell, PendingRequest request, RequestOutcome outcome)
    {
        switch (outcome)
        {
            case RequestOutcome.Written read
                when request.Input is ReplicaInput.Write { Command: Command.Execute { IsReadOnly: true } pipeline }:
                MayAnswer(shell, read.Epoch);
                var (scripts, replies) = (Script.Of(pipeline), Script.Replies(read.Result));
                OnRead(shell, request, outcome, map => Observes(map, scripts, replies), isDetached: scripts[0].IsSlow);
                break;
            case RequestOutcome.Written written:
                MayAnswer(shell, written.Epoch);
                OnAcknowledged(shell, (ReplicaInput.Write)request.Input, written.Result);
                break;
            case RequestOutcome.ReadOne read:
                MayAnswer(shell, shell.Replica.Epoch);
                OnRead(shell, request, outcome, map => Holds(map, ((ReplicaInput.Read)request.Input).Key, read.Value));
                break;
            case RequestOutcome.ReadMany many:
                MayAnswer(shell, shell.Replica.Epoch);
                OnRead(shell, request, outcome, map => many.Entries.All(e => Holds(map, e.Key, e.Value)));
                break;
        }
    }

    /// <summary>A promotion has lost the entries after <paramref name="kept"/>.</summary>
    /// <returns>The sequences of those that were acknowledged.</returns>
    public long[] ForgetAfter(long kept)
    {
        _lastAcknowledged = Math.Min(_lastAcknowledged, kept);
        var lost = _acknowledged.Where(write => write.Value > kept).ToArray();
        foreach (var (request, _) in lost)
            _acknowledged.Remove(request);
        return [.. lost.Select(write => write.Value)];
    }

    /// <summary>Whether a write that was acknowledged is in the log where it was.</summary>
    public void NothingLost()
    {
        foreach (var (request, sequence) in _acknowledged)
        {
            if (ledger.Reference.Find(request)?.Sequence != sequence)
                throw new Violation("acknowledged writes survive", $"{request} at {sequence}");
        }
    }

    private void MayAnswer(ReplicaHost shell, Epoch epoch)
    {
        if (!ledger.Views.TryGetValue(epoch, out var entered) || entered.View.Primary != shell.Self)
            throw new Violation("only the epoch's primary answers", $"{shell.Self} in epoch {epoch}");
        if (epoch < _newestAcknowledged)
            throw new Violation("older epochs are silent", $"{shell.Self} in {epoch} after {_newestAcknowledged}");
        // Stronger than the promise, but what leases are for: a primary is not deposed while it may still answer.
        if (ledger.NewestView!.Epoch > epoch && !IsInOverlap(shell, epoch))
            throw new Violation(
                "no answer after deposition",
                $"{shell.Self} in {epoch}, the register says {ledger.NewestView}"
            );
        if (entered.ChosenAt < world.MachineOf(shell.Self.Node).Process!.StartedAt)
            throw new Violation("no serving on old memory", $"{shell.Self} in epoch {epoch} of an earlier process");
        _newestAcknowledged = epoch;
    }

    /// <summary>A primary that a firewall makes look dead may use up its lease, until its successor commits anything.</summary>
    private bool IsInOverlap(ReplicaHost shell, Epoch epoch) =>
        ledger.NewestView!.Epoch == epoch.Next
        && ledger.NewestServing <= epoch
        && ledger.Forced <= epoch
        && world.MachineOf(shell.Self.Node).Process is { HasLookedDead: true }
        && world.Now - ledger.Views[epoch.Next].ChosenAt <= Core.Leases.LeaseOverlap.EndsWithin;

    private void OnAcknowledged(ReplicaHost shell, ReplicaInput.Write write, CommandResult result)
    {
        // A straggler of a request that the client has long given up, or a retry of one that was forgotten.
        if (result is CommandResult.SessionExpired && ledger.Reference.IsRefused(write.Session!))
            return;
        if (ledger.Reference.Find(write.Session!) is not { } applied)
            throw new Violation(
                "acknowledged means committed",
                $"{shell.Self} acknowledged {write.Command} with {result}"
            );
        if (applied.Result != result && !AddsOnlyReads(write.Command, applied, result))
            throw new Violation("exactly once", $"{write.Command} gave {applied.Result}, answered {result}");
        if (applied.Sequence > (shell.Replica.HasUnappliedBatch ? shell.Replica.Last.Sequence : shell.Replica.Commit))
            throw new Violation("acknowledged means committed", $"{shell.Self} acknowledged {write.Command} too soon");
        // What waited for the lease is answered before a new view is taken, in the same step.
        if (!shell.HadEnoughInSync)
            throw new Violation(
                "enough hold what is acknowledged",
                $"{shell.Self} acknowledged with {shell.Replica.View}"
            );
        _acknowledged.TryAdd(write.Session!, applied.Sequence);
        _lastAcknowledged = Math.Max(_lastAcknowledged, applied.Sequence);
        HighestVersion = Math.Max(HighestVersion, ledger.PositionAt(applied.Sequence).Version);
    }

    /// <summary>The replies after a pipeline's last change are not logged.</summary>
    private bool AddsOnlyReads(Command command, (CommandResult Result, long Sequence) applied, CommandResult result)
    {
        if (command is not Command.Execute pipeline || result is not CommandResult.Reply)
            return false;

        var (logged, replies) = (Script.Replies(applied.Result), Script.Replies(result));
        return replies.Take(logged.Length).SequenceEqual(logged)
            && Observes(
                ledger.Reference.At(applied.Sequence),
                Script.Of(pipeline)[logged.Length..],
                replies[logged.Length..]
            );
    }

    /// <summary>A read must show a committed map at its committed time: an expiry is state too.</summary>
    private void OnRead(
        ReplicaHost shell,
        PendingRequest read,
        RequestOutcome outcome,
        Func<ModelMap, bool> explains,
        bool isDetached = false
    )
    {
        if (shell.Replica.Commit < _lastAcknowledged)
            throw new Violation(
                "reads are fresh",
                $"{shell.Self} read at {shell.Replica.Commit} of {_lastAcknowledged}"
            );

        // A read that has waited for the lease sees the map as it was when the step began.
        var oldest = isDetached
            ? Math.Min(read.Acknowledged, _lastAcknowledged)
            : Math.Max(shell.CommitBefore, _lastAcknowledged);
        var rule = "reads are fresh and committed";
        for (var commit = shell.Replica.Commit; commit >= oldest; commit--)
        {
            if (!explains(ledger.Reference.At(commit)))
                continue;
            if (explains(ledger.Time.OnArrival(commit, shell, read)))
                return;
            rule = "no key outlives its deadline";
        }

        throw new Violation(rule, $"{shell.Self} answered {read.Input} with {outcome}");
    }

    private static bool Observes(ModelMap map, Script[] scripts, string[] replies)
    {
        var fork = map.Fork(map.Time);
        return replies.Index().All(reply => fork.Reproduces(scripts[reply.Index], reply.Item))
            && fork.Changed.Count == 0;
    }

    private static bool Holds(ModelMap map, Bytes key, StoredValue? value)
    {
        var expected = map.Find($"{key}");
        var max = expected?.Deadline > 0 ? Math.Max(expected.Deadline - map.Time, TimeSpan.TicksPerMillisecond) : 0;
        return (value?.Json.ToString(), value?.Version) == (expected?.Text, expected?.Version)
            && !(value?.Ttl.Ticks > max);
    }
}
