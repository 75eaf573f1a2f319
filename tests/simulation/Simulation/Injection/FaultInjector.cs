using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation.Injection;

/// <summary>Executes a fault, or passes it to the part that it concerns.</summary>
internal sealed class FaultInjector(World world)
{
    /// <returns>Null if the fault was injected. Otherwise nothing has changed, and this is the reason.</returns>
    public string? Happen(Fault fault)
    {
        if (world.Logs)
            world.Log($"FAULT {fault}");
        var machine = Target(fault);
        var until = fault.For;
        if (
            FaultSchedule.WhyNot(
                fault.Kind,
                machine,
                world.Ledgers[fault.Index % world.Scenario.Partitions].NewestView
            ) is
            { } reason
        )
            return reason;
        switch (fault.Kind)
        {
            case FaultKind.Crash:
                world.Processes.CrashThenStart(machine, until, wipe: false);
                break;
            case FaultKind.CrashAndWipe:
                world.Processes.CrashThenStart(machine, until, wipe: true);
                break;
            case FaultKind.WipeVoter when !world.DiskFaults.MayLoseMemory(machine):
                return "too few other voters have their votes";
            case FaultKind.WipeVoter:
                world.Processes.CrashThenStart(machine, until, wipe: true);
                machine.Acceptor = AcceptorState.Initial;
                machine.Formation = null;
                break;
            case FaultKind.DamagedSuccessor when world.DiskFaults.WhyNoSuccessor(fault) is { } whyNot:
                return whyNot;
            case >= FaultKind.WipeMajority and <= FaultKind.DamagedSuccessor:
                world.DiskFaults.Forget(fault, machine);
                break;
            case >= FaultKind.DelayedMessages and <= FaultKind.CrashDuringMove:
                world.Triggers.Start(fault);
                break;
            case FaultKind.CrashAll:
                foreach (var each in world.Machines)
                    world.Processes.CrashThenStart(each, until * world.Random.Unit(), wipe: false);
                break;
            case FaultKind.Pause:
                world.Processes.Pause(machine, until);
                break;
            case FaultKind.Hang:
                return world.Processes.Hang(machine, fault, until);
            case FaultKind.CutOff or FaultKind.CutOneWay or FaultKind.CutPair:
                world.Network.CutThenHeal(machine, fault.Kind, until);
                break;
            case FaultKind.CutData:
                world.After(until, world.Network.CutData(machine, [.. world.Others(machine)]));
                break;
            case FaultKind.CutDataPair:
                world.After(until, world.Network.CutData(machine, world.Random.Pick([.. world.Others(machine)])));
                break;
            case FaultKind.CongestedUplink:
                world.Network.CongestedUplinks[machine] = TimeSpan.FromMilliseconds(world.Random.Pick([30, 60, 150]));
                world.After(until, () => world.Network.CongestedUplinks.Remove(machine));
                break;
            case FaultKind.Resets when world.Network.IsResetting(machine):
                return "its connections are being reset already";
            case FaultKind.Resets:
                world.Network.Reset(machine, until);
                break;
            case FaultKind.Flapping:
                world.Network.Flap(
                    TimeSpan.FromMilliseconds(Math.Pow(10, world.Random.Between(0, 2))),
                    world.Now + until
                );
                break;
            case FaultKind.DiskFails:
                foreach (var partition in machine.Process!.Replicas.ToArray())
                    partition.FailDisk();
                break;
            case FaultKind.SlowDisk:
                world.Disks.SlowDown(machine, until);
                break;
            case FaultKind.DegradedDisk:
                world.Disks.Degraded[machine] = TimeSpan.FromMilliseconds(world.Random.Pick([60, 200, 2_000]));
                world.After(until, () => world.Disks.Degraded.Remove(machine));
                break;
            case FaultKind.Throttled:
                world.Processes.Throttle(
                    machine,
                    TimeSpan.FromMilliseconds(world.Random.Pick([40, 80, 150])),
                    world.Now + until
                );
                break;
            case FaultKind.Outage:
                foreach (var other in world.Others(machine).Where(m => !m.HasData || fault.For.Ticks % 2 == 0))
                    world.Processes.CrashThenStart(other, until, wipe: false);
                break;
            case FaultKind.Ailment:
                var nodeStatus = machine.Process!.NodeStatus;
                nodeStatus.HealthFault = "its check fails";
                world.For(machine, world.Now + until, () => nodeStatus.HealthFault = null);
                break;
            case FaultKind.WallClockJumps:
                world.Clocks.SetWallClock();
                break;
            case FaultKind.Storm:
                world.Network.StormLoss = 0.3;
                world.After(until, () => world.Network.StormLoss = 0);
                break;
            default:
                return Administer(fault, machine);
        }

        return null;
    }

    public string? Administer(Fault fault, Machine machine)
    {
        var partition = new PartitionId(fault.Index % world.Scenario.Partitions);
        var acting = machine is { Process: not null, Paused: false } ? machine.Process : null;
        switch (fault.Kind)
        {
            case FaultKind.MonitorAbsent:
                world.Monitors.Suspend(fault.For);
                break;
            case FaultKind.MonitorDoubled:
                acting?.StartMonitor();
                break;
            case FaultKind.MonitorMoves:
                world.Monitors.MoveTo(acting?.Machine);
                break;
            case FaultKind.Switchover:
                NodeId? to = fault.For.Ticks % 2 == 0 ? null : world.Random.Pick(world.Machines).Name;
                if (world.Ledgers[partition.Value].NewestView is { } view)
                    world.Network.SendFromClient(world.MachineOf(view.Primary.Node), p => p.SwitchOver(partition, to));
                break;
            case FaultKind.ForcedFailover:
                acting?.Force(partition, acceptDataLoss: false);
                break;
            case FaultKind.ForcedFailoverWithLoss:
                acting?.Force(partition, acceptDataLoss: true);
                break;
            case FaultKind.Restore when !world.Machines.Any(m => m is { Process: not null, Paused: false }):
                return "no node runs";
            case FaultKind.Restore:
                world.Ask(new Change.RaiseEpochs(RestoredEpochs.At(world.Clocks.WallAt(TimeSpan.Zero))));
                break;
            case FaultKind.PauseFormation:
                acting?.Propose(new Change.SetPaused(true), TimeSpan.FromSeconds(2), _ => { });
                world.After(fault.For, () => world.Ask(new Change.SetPaused(false)));
                break;
            case FaultKind.Maintenance:
                acting?.Propose(new Change.SetMaintenance(machine.Name, true), TimeSpan.FromSeconds(2), _ => { });
                world.After(fault.For, () => world.Ask(new Change.SetMaintenance(machine.Name, false)));
                break;
            default:
                return world.Members.Administer(fault, machine);
        }

        return null;
    }

    public Machine Target(Fault fault)
    {
        var view = world.Ledgers[fault.Index % world.Scenario.Partitions].NewestView;
        return fault.Aim switch
        {
            Aim.Primary when view is not null => world.MachineOf(view.Primary.Node),
            Aim.Standby when view is { InSync.Length: > 1 } => world.MachineOf(
                view.InSync.First(r => r != view.Primary).Node
            ),
            Aim.Monitor when world.Monitors.Host is not null => world.Monitors.Host,
            _ => world.Machines[fault.Index % world.Machines.Count],
        };
    }
}
