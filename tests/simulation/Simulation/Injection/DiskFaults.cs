using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation.Injection;

/// <summary>Faults that make machines forget: synced entries, votes, or the leases that they have granted.</summary>
internal sealed class DiskFaults(World world)
{
    /// <summary>Nothing may be decided any more, so no progress is demanded.</summary>
    public bool MajorityIsLost { get; private set; }

    private Machine BadDisk => world.Machines[world.Scenario.BadDisk];

    public void Forget(Fault fault, Machine machine)
    {
        var partition = fault.Index % world.Scenario.Partitions;
        switch (fault.Kind)
        {
            case FaultKind.LostTail:
                LosePower(fault.For, () => BadDisk.Logs[partition].LoseTail(1 + world.Random.Below(20)));
                break;
            // In the last frame it passes for a torn write. Elsewhere a checksum finds it, and the replica starts empty.
            case FaultKind.FlippedBit when world.Random.Below(2) == 0:
                LosePower(fault.For, () => BadDisk.Logs[partition].LoseTail(1));
                break;
            case FaultKind.FlippedBit:
                LosePower(fault.For, () => BadDisk.Logs[partition] = world.Disks.NewLog());
                break;
            case FaultKind.OlderCopy:
                var (logs, votes) = (Array.ConvertAll(BadDisk.Logs, log => log.Copy()), BadDisk.Acceptor);
                world.After(fault.For.AtMost((world.Scenario.FaultsFor - world.Now).AtLeast(TimeSpan.Zero)), () =>
                    LosePower(fault.For, () => PutBack(logs, votes))
                );
                break;
            case FaultKind.DamagedSuccessor when world.Ledgers[partition].NewestView is { } view:
                DamageSuccessor(world.MachineOf(view.Primary.Node), new PartitionId(partition));
                break;
            case FaultKind.VotersRestart when world.Ledgers[partition].NewestView is { } view:
                RestartVoters(world.MachineOf(view.Primary.Node), new PartitionId(partition), fault.For);
                break;
            case FaultKind.WipeMajority:
                world.Processes.CrashThenStart(machine, fault.For * 1.1, wipe: false);
                world.After(fault.For, () => WipeAllBut(machine, fault.For));
                break;
        }
    }

    public string? WhyNoSuccessor(Fault fault) =>
        world.Faults.Target(fault with { Aim = Aim.Primary }) switch
        {
            var primary when primary == BadDisk => "the bad disk is the primary's",
            not { Process: not null, Paused: false } => "the primary is down or frozen",
            _ => null,
        };

    /// <summary>
    /// Whether enough others remember to go on without this one. More than that cannot be lost: the register would be gone, as
    /// it should. A change of the voters that nobody has heard of yet may need any of them, and may leave one voter less.
    /// </summary>
    public bool MayLoseMemory(Machine machine)
    {
        if (machine.Process is null || world.Register.Newest is not { Version: > 1, Voters.Length: > 2 } newest)
            return false;
        var forgetful = world.Machines.Count(m => m != machine && m.Acceptor.Forgetful);
        return forgetful == 0 || (forgetful == 1 && newest is { VotersSince: 0, Voters.Length: >= 5 });
    }

    /// <summary>On the bad disk's machine alone, or on all. That machine tends to be back first.</summary>
    private void LosePower(TimeSpan downFor, Action damage)
    {
        if (world.IsHealed)
            return;
        world.Processes.CrashThenStart(BadDisk, downFor * world.Random.Between(0, 0.3), wipe: false);
        foreach (var other in world.Random.Below(3) == 0 ? [] : world.Others(BadDisk))
            world.Processes.CrashThenStart(other, downFor * world.Random.Unit(), wipe: false);
        damage();
    }

    /// <summary>The votes go back, too, if every other voter has what this one forgets. No majority protocol tolerates more.</summary>
    private void PutBack(SimulatedLog[] logs, AcceptorState votes)
    {
        BadDisk.Logs = logs;
        foreach (var (ledger, log) in world.Ledgers.Zip(logs))
            ledger.Placement.Undeleted(new ReplicaId(BadDisk.Name, log.Data));
        var current = BadDisk.Acceptor;
        if (
            !votes.Forgetful
            && world.Recovery.PreviousFormation is null
            && current.State is { VotersSince: 0 }
            && world.Scenario.Faults.All(f => f.Kind != FaultKind.WipeVoter)
            && world
                .Others(BadDisk)
                .All(m => m.Acceptor.Promised >= current.Promised && m.Acceptor.AcceptedAt >= current.AcceptedAt)
        )
            BadDisk.Acceptor = votes;
    }

    private void DamageSuccessor(Machine primary, PartitionId partition)
    {
        if (primary is not { Process: { } process, Paused: false } || primary == BadDisk)
            return;
        process.SwitchOver(partition, BadDisk.Name);
        world.Processes.Pause(primary, TimeSpan.FromMilliseconds(world.Random.Between(300, 600)));
        world.Network.CutThenHeal([(primary, BadDisk)], TimeSpan.FromSeconds(1));
        world.Processes.CrashThenStart(BadDisk, TimeSpan.Zero, wipe: false);
        BadDisk.Logs[partition.Value].LoseTail(1 + world.Random.Below(5));
    }

    private void RestartVoters(Machine primary, PartitionId partition, TimeSpan cutFor)
    {
        world.Network.CutThenHeal(primary, FaultKind.CutOff, cutFor + TimeSpan.FromSeconds(1));
        foreach (var other in world.Others(primary))
            world.Processes.CrashThenStart(other, TimeSpan.Zero, wipe: false);
        world.After(TimeSpan.FromMilliseconds(world.Random.Between(400, 700)), () =>
            world.Surviving()?.Process?.Force(partition, acceptDataLoss: false)
        );
    }

    private void WipeAllBut(Machine survivor, TimeSpan downFor)
    {
        if (world.IsHealed)
            return;
        MajorityIsLost = true;
        foreach (var machine in world.Others(survivor))
        {
            world.Processes.CrashThenStart(machine, downFor * world.Random.Between(0.2, 1), wipe: true);
            (machine.Acceptor, machine.Formation) = (AcceptorState.Initial, null);
        }
    }
}
