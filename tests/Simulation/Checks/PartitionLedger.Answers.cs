using Failover.Core.Store;
using Failover.Simulation.Nodes;

namespace Failover.Simulation.Checks;

/// <summary>The answers to clients.</summary>
internal sealed partial class PartitionLedger
{
    public void Answered(ReplicaDriver shell, ReplicaInput request, RequestOutcome outcome)
    {
        switch (outcome)
        {
            case RequestOutcome.Written written:
                MayAnswer(shell, written.Epoch);
                OnAcknowledged(shell, (ReplicaInput.Write)request, written.Result);
                break;
            case RequestOutcome.ReadOne read:
                MayAnswer(shell, shell.Replica.Epoch);
                OnRead(shell, ((ReplicaInput.Read)request).Key, read.Value);
                break;
            case RequestOutcome.ReadMany many:
                MayAnswer(shell, shell.Replica.Epoch);
                foreach (var (key, value) in many.Entries)
                    OnRead(shell, key, value);
                break;
        }
    }

    private void MayAnswer(ReplicaDriver shell, Epoch epoch)
    {
        if (!_views.TryGetValue(epoch, out var entered) || entered.View.Primary != shell.Self)
            throw new Violation("only the epoch's primary answers", $"{shell.Self} in epoch {epoch}");
        if (epoch < _newestAcknowledged)
            throw new Violation("older epochs are silent", $"{shell.Self} in {epoch} after {_newestAcknowledged}");
        // Stronger than the promise, but what leases are for: nobody is deposed while he may still answer.
        if (_newest!.Epoch > epoch)
            throw new Violation("no answer after deposition", $"{shell.Self} in {epoch}, the register says {_newest}");
        if (entered.ChosenAt < world.MachineOf(shell.Self.Node).Process!.StartedAt)
            throw new Violation("no serving on old memory", $"{shell.Self} in epoch {epoch} of an earlier process");
        _newestAcknowledged = epoch;
    }

    private void OnAcknowledged(ReplicaDriver shell, ReplicaInput.Write write, CommandResult result)
    {
        if (_reference.Find(write.Session!) is not { } applied)
            throw new Violation("acknowledged means committed", $"{shell.Self} acknowledged {write.Command}");
        if (result is CommandResult.SessionExpired && _reference.IsRefused(write.Session!))
            return; // A straggler of a request that the client has long given up, or a retry of one that was forgotten.
        if (applied.Result != result)
            throw new Violation("exactly once", $"{write.Command} gave {applied.Result}, answered {result}");
        if (applied.Sequence > shell.Replica.Commit)
            throw new Violation("acknowledged means committed", $"{shell.Self} acknowledged {write.Command} too soon");
        // What waited for the lease is answered before a new view is taken, in the same step.
        if (Math.Max(shell.InSyncBefore, shell.Replica.View!.InSync.Length) < shell.Settings.MinInSync)
            throw new Violation(
                "enough hold what is acknowledged",
                $"{shell.Self} acknowledged with {shell.Replica.View}"
            );
        _acknowledged.TryAdd(write.Session!, applied.Sequence);
        _lastAcknowledged = Math.Max(_lastAcknowledged, applied.Sequence);
    }

    private void OnRead(ReplicaDriver shell, Bytes key, StoredValue? value)
    {
        if (shell.Replica.Commit < _lastAcknowledged)
            throw new Violation(
                "reads are fresh",
                $"{shell.Self} read at {shell.Replica.Commit} of {_lastAcknowledged}"
            );
        // A lease that has come back is taken before anything else in a step: reads that waited for it see the map as it was then.
        var commit = shell.Replica.Commit;
        while (!Held(commit, key, value))
        {
            if (--commit < Math.Max(shell.CommitBefore, _lastAcknowledged))
                throw new Violation("reads are fresh", $"{shell.Self} read {value} for {key}");
        }
    }

    private bool Held(long commit, Bytes key, StoredValue? value)
    {
        StoredValue? expected = _reference.At(commit).TryGetValue(key, out var stored) ? stored : null;
        return (value?.Json, value?.Version) == (expected?.Json, expected?.Version) && !(value?.Ttl > expected?.Ttl);
    }

    /// <summary>Whether a write that was acknowledged is in the log where it was.</summary>
    public void NothingLost()
    {
        foreach (var (request, sequence) in _acknowledged)
        {
            if (_reference.Find(request)?.Sequence != sequence)
                throw new Violation("acknowledged writes survive", $"{request} at {sequence}");
        }
    }
}
