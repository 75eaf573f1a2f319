using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation;

/// <summary>Faults that make machines forget: synced entries, votes, or the leases that they have granted.</summary>
internal sealed partial class World
{
    /// <summary>Nothing may be decided any more, so no progress is demanded.</summary>
    private bool _majorityIsLost;

    private Machine BadDisk => Machines[Scenario.BadDisk];

    private void Forget(Fault fault, Machine machine)
    {
        var partition = fault.Index % Scenario.Partitions;
        switch (fault.Kind)
        {
            case FaultKind.LostTail:
                LosePower(fault.For, () => BadDisk.Logs[partition].LoseTail(1 + Random.Below(20)));
                break;
            // In the last frame it passes for a torn write. Elsewhere a checksum finds it, and the replica starts empty.
            case FaultKind.FlippedBit when Random.Below(2) == 0:
                LosePower(fault.For, () => BadDisk.Logs[partition].LoseTail(1));
                break;
            case FaultKind.FlippedBit:
                LosePower(fault.For, () => BadDisk.Logs[partition] = NewLog());
                break;
            case FaultKind.OlderCopy:
                var (logs, votes) = (Array.ConvertAll(BadDisk.Logs, log => log.Copy()), BadDisk.Acceptor);
                After(fault.For.AtMost((Scenario.FaultsFor - Now).AtLeast(TimeSpan.Zero)), () =>
                    LosePower(fault.For, () => PutBack(logs, votes))
                );
                break;
            case FaultKind.DamagedSuccessor when Ledgers[partition].NewestView is { } view:
                DamageSuccessor(MachineOf(view.Primary.Node), new PartitionId(partition));
                break;
            case FaultKind.VotersRestart when Ledgers[partition].NewestView is { } view:
                RestartVoters(MachineOf(view.Primary.Node), new PartitionId(partition), fault.For);
                break;
            case FaultKind.WipeMajority:
                CrashThenStart(machine, fault.For * 1.1, wipe: false);
                After(fault.For, () => WipeAllBut(machine, fault.For));
                break;
        }
    }

    /// <summary>On the bad disk's machine alone, or on all. That machine tends to be back first.</summary>
    private void LosePower(TimeSpan downFor, Action damage)
    {
        if (_healed)
            return;
        CrashThenStart(BadDisk, downFor * Random.Between(0, 0.3), wipe: false);
        foreach (var other in Random.Below(3) == 0 ? [] : Others(BadDisk))
            CrashThenStart(other, downFor * Random.Unit(), wipe: false);
        damage();
    }

    /// <summary>The votes go back, too, if every other voter has what this one forgets. No majority protocol tolerates more.</summary>
    private void PutBack(SimulatedLog[] logs, AcceptorState votes)
    {
        BadDisk.Logs = logs;
        foreach (var (ledger, log) in Ledgers.Zip(logs))
            ledger.Undeleted(new ReplicaId(BadDisk.Name, log.Data));
        var current = BadDisk.Acceptor;
        if (
            !votes.Forgetful
            && PreviousFormation is null
            && current.State is { VotersSince: 0 }
            && Scenario.Faults.All(f => f.Kind != FaultKind.WipeVoter)
            && Others(BadDisk)
                .All(m => m.Acceptor.Promised >= current.Promised && m.Acceptor.AcceptedAt >= current.AcceptedAt)
        )
            BadDisk.Acceptor = votes;
    }

    private string? WhyNoSuccessor(Fault fault) =>
        Target(fault with { Aim = Aim.Primary }) switch
        {
            var primary when primary == BadDisk => "the bad disk is the primary's",
            not { Process: not null, Paused: false } => "the primary is down or frozen",
            _ => null,
        };

    private void DamageSuccessor(Machine primary, PartitionId partition)
    {
        if (primary is not { Process: { } process, Paused: false } || primary == BadDisk)
            return;
        process.SwitchOver(partition, BadDisk.Name);
        Pause(primary, TimeSpan.FromMilliseconds(Random.Between(300, 600)));
        CutThenHeal([(primary, BadDisk)], TimeSpan.FromSeconds(1));
        CrashThenStart(BadDisk, TimeSpan.Zero, wipe: false);
        BadDisk.Logs[partition.Value].LoseTail(1 + Random.Below(5));
    }

    private void RestartVoters(Machine primary, PartitionId partition, TimeSpan cutFor)
    {
        CutThenHeal(primary, FaultKind.CutOff, cutFor + TimeSpan.FromSeconds(1));
        foreach (var other in Others(primary))
            CrashThenStart(other, TimeSpan.Zero, wipe: false);
        After(TimeSpan.FromMilliseconds(Random.Between(400, 700)), () =>
            Surviving()?.Process?.Force(partition, acceptDataLoss: false)
        );
    }

    private void WipeAllBut(Machine survivor, TimeSpan downFor)
    {
        if (_healed)
            return;
        _majorityIsLost = true;
        foreach (var machine in Others(survivor))
        {
            CrashThenStart(machine, downFor * Random.Between(0.2, 1), wipe: true);
            (machine.Acceptor, machine.Formation) = (AcceptorState.Initial, null);
        }
    }
}
