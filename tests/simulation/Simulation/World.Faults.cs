using Failover.Core.Membership;
using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation;

/// <summary>Faults, and the actions of operators meanwhile.</summary>
internal sealed partial class World
{
    private readonly HashSet<Machine> _refusing = [];
    private Machine? _monitorHost;
    private bool _monitorAbsent;

    /// <summary>Whether a connection to the machine's process is refused, rightly or not; null: nobody says anything.</summary>
    public bool? Refuses(Machine from, Machine to) =>
        _refusing.Contains(to) ? true
        : Connected(from, to) ? to.Process is null
        : null;

    /// <returns>Null if the fault was injected. Otherwise nothing has changed, and this is the reason.</returns>
    public string? Happen(Fault fault)
    {
        if (Logs)
            Log($"FAULT {fault}");
        var machine = Target(fault);
        var until = fault.For;
        if (
            FaultSchedule.WhyNot(fault.Kind, machine, Ledgers[fault.Index % Scenario.Partitions].NewestView) is
            { } reason
        )
            return reason;
        switch (fault.Kind)
        {
            case FaultKind.Crash:
                CrashThenStart(machine, until, wipe: false);
                break;
            case FaultKind.CrashAndWipe:
                CrashThenStart(machine, until, wipe: true);
                break;
            case FaultKind.WipeVoter when !MayLoseMemory(machine):
                return "too few other voters have their votes";
            case FaultKind.WipeVoter:
                CrashThenStart(machine, until, wipe: true);
                machine.Acceptor = AcceptorState.Initial;
                machine.Formation = null;
                break;
            case FaultKind.DamagedSuccessor when WhyNoSuccessor(fault) is { } whyNot:
                return whyNot;
            case >= FaultKind.WipeMajority and <= FaultKind.DamagedSuccessor:
                Forget(fault, machine);
                break;
            case >= FaultKind.DelayedMessages and <= FaultKind.CrashDuringMove:
                Triggers.Start(fault);
                break;
            case FaultKind.CrashAll:
                foreach (var each in Machines)
                    CrashThenStart(each, until * Random.Unit(), wipe: false);
                break;
            case FaultKind.Pause:
                Pause(machine, until);
                break;
            case FaultKind.Hang:
                return Hang(machine, fault, until);
            case FaultKind.CutOff or FaultKind.CutOneWay or FaultKind.CutPair:
                CutThenHeal(machine, fault.Kind, until);
                break;
            case FaultKind.CutData:
                After(until, CutData(machine, [.. Others(machine)]));
                break;
            case FaultKind.CutDataPair:
                After(until, CutData(machine, Random.Pick([.. Others(machine)])));
                break;
            case FaultKind.CongestedUplink:
                CongestedUplinks[machine] = TimeSpan.FromMilliseconds(Random.Pick([30, 60, 150]));
                After(until, () => CongestedUplinks.Remove(machine));
                break;
            case FaultKind.Resets when _refusing.Contains(machine):
                return "its connections are being reset already";
            case FaultKind.Resets:
                Reset(machine, until);
                break;
            case FaultKind.Flapping:
                Flap(TimeSpan.FromMilliseconds(Math.Pow(10, Random.Between(0, 2))), Now + until);
                break;
            case FaultKind.DiskFails:
                foreach (var partition in machine.Process!.Replicas.ToArray())
                    partition.FailDisk();
                break;
            case FaultKind.SlowDisk:
                _slowDisks.Add(machine);
                After(until, () => _slowDisks.Remove(machine));
                break;
            case FaultKind.DegradedDisk:
                DegradedDisks[machine] = TimeSpan.FromMilliseconds(Random.Pick([60, 200, 2_000]));
                After(until, () => DegradedDisks.Remove(machine));
                break;
            case FaultKind.Throttled:
                Throttle(machine, TimeSpan.FromMilliseconds(Random.Pick([40, 80, 150])), Now + until);
                break;
            case FaultKind.Outage:
                foreach (var other in Others(machine).Where(m => !m.HasData || fault.For.Ticks % 2 == 0))
                    CrashThenStart(other, until, wipe: false);
                break;
            case FaultKind.Ailment:
                var board = machine.Process!.Board;
                board.HealthFault = "its check fails";
                For(machine, Now + until, () => board.HealthFault = null);
                break;
            case FaultKind.WallClockJumps:
                SetWallClock();
                break;
            case FaultKind.Storm:
                StormLoss = 0.3;
                After(until, () => StormLoss = 0);
                break;
            default:
                return Administer(fault, machine);
        }

        return null;
    }

    private string? Administer(Fault fault, Machine machine)
    {
        var partition = new PartitionId(fault.Index % Scenario.Partitions);
        var acting = machine is { Process: not null, Paused: false } ? machine.Process : null;
        switch (fault.Kind)
        {
            case FaultKind.MonitorAbsent:
                _monitorAbsent = true;
                StopMonitors();
                After(fault.For, () =>
                {
                    _monitorAbsent = false;
                    PlaceMonitor();
                });
                break;
            case FaultKind.MonitorDoubled:
                acting?.StartMonitor();
                break;
            case FaultKind.MonitorMoves:
                MoveMonitor(acting?.Machine);
                break;
            case FaultKind.Switchover:
                NodeId? to = fault.For.Ticks % 2 == 0 ? null : Random.Pick(Machines).Name;
                if (Ledgers[partition.Value].NewestView is { } view)
                    SendFromClient(MachineOf(view.Primary.Node), p => p.SwitchOver(partition, to));
                break;
            case FaultKind.ForcedFailover:
                acting?.Force(partition, acceptDataLoss: false);
                break;
            case FaultKind.ForcedFailoverWithLoss:
                acting?.Force(partition, acceptDataLoss: true);
                break;
            case FaultKind.Restore when !Machines.Any(m => m is { Process: not null, Paused: false }):
                return "no node runs";
            case FaultKind.Restore:
                Ask(new Change.RaiseEpochs(RestoredEpochs.At(WallAt(TimeSpan.Zero))));
                break;
            case FaultKind.PauseFormation:
                acting?.Propose(new Change.SetPaused(true), TimeSpan.FromSeconds(2), _ => { });
                After(fault.For, () => Ask(new Change.SetPaused(false)));
                break;
            case FaultKind.Maintenance:
                acting?.Propose(new Change.SetMaintenance(machine.Name, true), TimeSpan.FromSeconds(2), _ => { });
                After(fault.For, () => Ask(new Change.SetMaintenance(machine.Name, false)));
                break;
            default:
                return AdministerMembers(fault, machine);
        }

        return null;
    }

    private void Ask(Change change)
    {
        var able = Machines.Where(m => m is { Process: not null, Paused: false }).ToArray();
        if (able.Length > 0)
            Random.Pick(able).Process!.Propose(change, TimeSpan.FromSeconds(2), _ => { });
    }

    private Machine Target(Fault fault)
    {
        var view = Ledgers[fault.Index % Scenario.Partitions].NewestView;
        return fault.Aim switch
        {
            Aim.Primary when view is not null => MachineOf(view.Primary.Node),
            Aim.Standby when view is { InSync.Length: > 1 } => MachineOf(
                view.InSync.First(r => r != view.Primary).Node
            ),
            Aim.Monitor when _monitorHost is not null => _monitorHost,
            _ => Machines[fault.Index % Machines.Count],
        };
    }

    public void CrashThenStart(Machine machine, TimeSpan downFor, bool wipe)
    {
        if (machine.Process is null)
            return;
        Crash(machine);
        if (wipe)
            Wipe(machine);
        After(downFor, () => StartProcess(machine));
    }

    public void Crash(Machine machine)
    {
        if (machine.Process is null)
            return;
        var isDurable = machine.Process.Settings.Durable;
        var run = machine.Run;
        machine.Process = null;
        machine.Paused = false;
        machine.Backlog.Clear();
        for (var p = 0; p < machine.Logs.Length; p++)
        {
            if (isDurable)
                machine.Logs[p].Crash(Random);
            else
                machine.Logs[p] = NewLog();
        }

        foreach (var other in _everyone)
        {
            if (other != machine)
                TellClosed(machine, other, run);
        }

        if (_monitorHost == machine)
        {
            _monitorHost = null;
            After(TimeSpan.FromMilliseconds(Random.Between(100, 3_000)), PlaceMonitor);
        }
    }

    /// <summary>The kernel says that the connection is closed; if it cannot, the peer finds out when it tries again.</summary>
    private void TellClosed(Machine dead, Machine other, long run)
    {
        if (!Connected(dead, other))
            After(TimeSpan.FromMilliseconds(100), () => TellClosed(dead, other, run));
        else
            Deliver(other, other.Run, Latency(dead, other) + RandomDelay(), p => p.OnConnectionClosed(dead, run));
    }

    public void Wipe(Machine machine)
    {
        for (var p = 0; p < machine.Logs.Length; p++)
            machine.Logs[p] = NewLog();
    }

    /// <summary>
    /// Whether enough others remember to go on without this one. More than that cannot be lost: the register would be gone, as
    /// it should. A change of the voters that nobody has heard of yet may need any of them, and may leave one voter less.
    /// </summary>
    private bool MayLoseMemory(Machine machine)
    {
        if (machine.Process is null || Register.Newest is not { Version: > 1, Voters.Length: > 2 } newest)
            return false;
        var forgetful = Machines.Count(m => m != machine && m.Acceptor.Forgetful);
        return forgetful == 0 || (forgetful == 1 && newest is { VotersSince: 0, Voters.Length: >= 5 });
    }

    private SimulatedLog NewLog() => new(new DataId(Random.Guid()));

    public void StartProcess(Machine machine)
    {
        if (machine.Process is not null || machine.IsSwitchedOff || _lost.Contains(machine) || machine == _dead)
            return;
        machine.Run++;
        if (Scenario.IsUpgrade && !machine.IsOutsider && !machine.Joins && machine.Run > 1)
            InstallRelease(machine);
        machine.ClockStartedAt = TimeSpan.FromMilliseconds(Random.Between(1, 1_000_000)) - Now;
        var settings = Settings.Draw(Scenario, machine.Index, Random);
        if (Scenario.MixesSettings && !settings.Durable)
            Wipe(machine);
        machine.Process = new Process(this, machine, settings);
        machine.Process.Start();
        PlaceMonitor();
    }

    public void Pause(Machine machine, TimeSpan duration)
    {
        if (machine.Process is null || machine.Paused)
            return;
        machine.Paused = true;
        var run = machine.Run;
        After(duration, () =>
        {
            if (machine.Run == run && machine.Paused)
                Resume(machine);
        });
    }

    private static void Resume(Machine machine)
    {
        machine.Paused = false;
        // Handling one may end the process; what is left is then gone with it.
        while (machine.Process is not null && machine.Backlog.TryDequeue(out var action))
            action();
    }

    private string? Hang(Machine machine, Fault fault, TimeSpan duration)
    {
        if (machine.Process?.ReplicaOf(new PartitionId(fault.Index % Scenario.Partitions)) is not { } partition)
            return "the target has no replica";
        partition.Hang(true);
        _hangs += duration;
        For(machine, Now + duration, () => partition.Hang(false));
        return null;
    }

    public void CutThenHeal(Machine machine, FaultKind kind, TimeSpan duration)
    {
        var pairs = kind switch
        {
            FaultKind.CutOff => Others(machine).SelectMany(o => new[] { (machine, o), (o, machine) }),
            FaultKind.CutOneWay => Random.Below(2) == 0
                ? Others(machine).Select(o => (machine, o))
                : Others(machine).Select(o => (o, machine)),
            _ => Random.Pick([.. Others(machine)]) is var other ? [(machine, other), (other, machine)] : [],
        };
        CutThenHeal([.. pairs], duration);
    }

    public void CutThenHeal((Machine From, Machine To)[] cut, TimeSpan duration)
    {
        foreach (var (from, to) in cut)
            Cut(from, to, true);
        After(duration, () =>
        {
            foreach (var (from, to) in cut)
                Cut(from, to, false);
        });
    }

    public void Reset(Machine machine, TimeSpan duration)
    {
        if (!_refusing.Add(machine))
            return;
        machine.Process?.HasLookedDead = true;
        CutThenHeal(machine, FaultKind.CutOff, duration);
        foreach (var other in Others(machine))
            Deliver(other, other.Run, RandomDelay(), p => p.OnConnectionClosed(machine, machine.Run));
        After(duration, () => _refusing.Remove(machine));
    }

    /// <summary>Every link is up or down anew, now and then, until the end.</summary>
    private void Flap(TimeSpan every, TimeSpan end)
    {
        var goesOn = Now < end && !_healed;
        foreach (var one in Machines)
        {
            foreach (var other in Machines.Where(m => m.Index > one.Index))
            {
                var cut = goesOn && Random.Below(2) == 0;
                Cut(one, other, cut);
                Cut(other, one, cut);
            }
        }

        if (goesOn)
            After(every * (2 * Random.Unit()), () => Flap(every, end));
    }

    private IEnumerable<Machine> Others(Machine machine) => Machines.Where(m => m != machine);

    /// <param name="host">Null: the Monitor runs nowhere until the next node starts.</param>
    public void MoveMonitor(Machine? host)
    {
        StopMonitors();
        host?.Process!.StartMonitor();
        _monitorHost = host;
    }

    private void StopMonitors()
    {
        foreach (var machine in Machines)
            machine.Process?.StopMonitor();
        _monitorHost = null;
    }

    /// <summary>The cluster's singleton finds a place: a monitor node if one runs, else any.</summary>
    private void PlaceMonitor()
    {
        if (_monitorAbsent || _monitorHost is not null)
            return;
        var host = Machines.LastOrDefault(m =>
            m.Process is not null && !IsFormer(m) && (m.Formation is not null || !m.Joins)
        );
        if (host is null)
            return;
        _monitorHost = host;
        host.Process!.StartMonitor();
    }
}
