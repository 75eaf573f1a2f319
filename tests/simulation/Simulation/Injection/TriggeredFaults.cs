using Failover.Simulation.Checks;
using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation.Injection;

/// <summary>Faults that wait for a state which lasts only milliseconds, and which a randomly timed fault would miss.</summary>
internal sealed class TriggeredFaults(World world)
{
    private static readonly TimeSpan _pollEvery = Ms(1);
    private static readonly TimeSpan _timeout = Ms(2_000);

    /// <summary>The decisions of the Monitor and its stand-ins, kept while a fault waits for one.</summary>
    private readonly List<(Machine By, Change Change)> _decisions = [];

    /// <summary>The faults whose trigger has not fired.</summary>
    private readonly List<Fault> _waiting = [];

    public IReadOnlyList<Fault> Waiting => _waiting;

    private SeededRandom Random => world.Random;

    private Machine BadDisk => world.Machines[world.Scenario.BadDisk];

    public void Decided(Machine by, Change change)
    {
        if (_waiting.Count > 0)
            _decisions.Add((by, change));
    }

    /// <summary>The partition must have a view.</summary>
    public void Start(Fault fault)
    {
        var ledger = world.Ledgers[fault.Index % world.Scenario.Partitions];
        _waiting.Add(fault);
        Action<Fault, PartitionLedger> start = fault.Kind switch
        {
            FaultKind.DelayedMessages => DelayMessages,
            FaultKind.DeposedDuringScript => DeposeDuringScript,
            FaultKind.LoneAcknowledgement => CrashAfterLoneAcknowledgement,
            FaultKind.DamagedDuringFailover => DamageDuringFailover,
            FaultKind.DamagedDuringRejoin => DamageDuringRejoin,
            FaultKind.CrashDuringMove => CrashDuringMove,
            _ => throw new ArgumentException($"{fault.Kind} has no trigger", nameof(fault)),
        };
        start(fault, ledger);
    }

    /// <summary>The messages arrive while the standbys store the new primary's first entries, which are not yet committed.</summary>
    private void DelayMessages(Fault fault, PartitionLedger ledger)
    {
        var (primary, epoch) = (PrimaryOf(ledger), ledger.NewestView!.Epoch);
        var spread = (world.Scenario.MaxDelay + world.Scenario.DiskLatency) * 4;
        primary.HeldBack ??= [];
        When(
            () =>
                ledger.NewestView.Epoch > epoch
                && RoleOf(PrimaryOf(ledger), ledger) is ReplicaRole.Promoting or ReplicaRole.Primary,
            () => _waiting.Remove(fault),
            finish: () => world.Network.LetThrough(primary, spread)
        );
    }

    /// <summary>The node then becomes primary again, without a restart that would clear its memory.</summary>
    private void DeposeDuringScript(Fault fault, PartitionLedger ledger)
    {
        var primary = PrimaryOf(ledger);
        primary.ScriptDelay = fault.For + Ms(300);
        When(
            () => primary.Process?.ReplicaOf(ledger.Partition)?.Replica.Primary?.Writes.Detached is { HasEnded: false },
            () =>
            {
                _waiting.Remove(fault);
                world.Network.CutThenHeal(primary, FaultKind.CutOff, fault.For);
                world.After(fault.For, () => MakePrimary(primary, ledger, () => { }));
            },
            finish: () => primary.ScriptDelay = TimeSpan.Zero
        );
    }

    /// <summary>The commit position on the primary's disk lags by one batch, so it does not cover the lost writes.</summary>
    private void CrashAfterLoneAcknowledgement(Fault fault, PartitionLedger ledger)
    {
        var primary = PrimaryOf(ledger);
        var standbys = StandbysOf(ledger);
        world.Network.CutThenHeal([.. standbys.Select(standby => (primary, standby))], Ms(1_000));
        When(() => ledger.NewestView!.InSync.Length == 1 && PrimaryOf(ledger) == primary, AwaitCommit);

        void AwaitCommit()
        {
            var committed = ledger.Count;
            When(() => ledger.Count > committed, Crash);
        }

        void Crash()
        {
            _waiting.Remove(fault);
            world.Processes.CrashThenStart(primary, fault.For, wipe: false);
            world.After(Ms(300), () => standbys[0].Process?.Force(ledger.Partition, acceptDataLoss: true));
        }
    }

    private void DamageDuringFailover(Fault fault, PartitionLedger ledger)
    {
        // The bad disk's node must be the only candidate.
        var other = StandbysOf(ledger).First(standby => standby != BadDisk || PrimaryOf(ledger) != BadDisk);
        MakePrimary(PrimaryOf(ledger) == BadDisk ? other : PrimaryOf(ledger), ledger, () =>
        {
            var primary = PrimaryOf(ledger);
            foreach (var standby in StandbysOf(ledger).Where(standby => standby != BadDisk))
                world.Network.CutThenHeal([(primary, standby)], Ms(1_000));
            world.After(Ms(50), () => world.Processes.CrashThenStart(primary, Ms(30), wipe: false));
            WhenDecided<Change.Promote>(
                promote => promote.Partition == ledger.Partition && promote.Target.Node == BadDisk.Name,
                (policy, _) =>
                {
                    _waiting.Remove(fault);
                    world.Processes.Pause(policy, Ms(Random.Between(50, 250)));
                    LoseTail(ledger);
                }
            );
        });
    }

    /// <summary>The primary proposes the standby's return, so after its crash no node knows whether that was committed.</summary>
    private void DamageDuringRejoin(Fault fault, PartitionLedger ledger)
    {
        MakePrimary(BadDisk, ledger, DropStandbys);

        void DropStandbys()
        {
            world.Network.CutThenHeal([.. StandbysOf(ledger).Select(standby => (BadDisk, standby))], Ms(700));
            When(() => ledger.NewestView!.InSync.Length == 1, () => When(IsRejoining, Damage));
        }

        bool IsRejoining() =>
            world.Machines.Any(machine =>
                machine != BadDisk
                && machine.Acceptor.State is { } accepted
                && accepted.Version >= world.Register.Newest!.Version
                && accepted.ViewOf(ledger.Partition) is { InSync.Length: > 1 } view
                && view.Primary.Node == BadDisk.Name
            );

        void Damage()
        {
            _waiting.Remove(fault);
            LoseTail(ledger);
        }
    }

    private void CrashDuringMove(Fault fault, PartitionLedger ledger)
    {
        if (StandbysOf(ledger) is [var leaving, ..])
        {
            world.Members.ChangeMembers(null, leaving);
            world.After(Ms(1_000), () => world.Members.ChangeMembers(leaving, null));
        }

        WhenDecided<Change.Place>(
            place => KeptStandby(place) is not null,
            (policy, place) =>
            {
                _waiting.Remove(fault);
                world.Processes.Pause(policy, fault.For * Random.Unit());
                world.Processes.CrashThenStart(KeptStandby(place) ?? PrimaryOf(ledger), fault.For, wipe: false);
            }
        );

        Machine? KeptStandby(Change.Place place) =>
            place
                .Steps.Where(step => step.Partition == ledger.Partition)
                .SelectMany(step => step.Keeps)
                .Where(replica => replica != ledger.NewestView!.Primary)
                .Select(replica => world.MachineOf(replica.Node))
                .FirstOrDefault();
    }

    private void LoseTail(PartitionLedger ledger)
    {
        world.Processes.CrashThenStart(BadDisk, TimeSpan.Zero, wipe: false);
        BadDisk.Logs[ledger.Partition.Value].LoseTail(1 + Random.Below(5));
    }

    /// <summary>Requests a switchover once the machine is in sync, and continues when it serves.</summary>
    private void MakePrimary(Machine machine, PartitionLedger ledger, Action then) =>
        When(
            () => ledger.NewestView!.On(machine.Name) is not null && Serves(PrimaryOf(ledger), ledger),
            () =>
            {
                if (PrimaryOf(ledger) != machine)
                    world.Network.SendFromClient(PrimaryOf(ledger), p => p.SwitchOver(ledger.Partition, machine.Name));
                When(() => PrimaryOf(ledger) == machine && Serves(machine, ledger), then);
            }
        );

    private void WhenDecided<T>(Func<T, bool> matches, Action<Machine, T> then)
        where T : Change
    {
        var from = _decisions.Count;
        int Find() => _decisions.FindIndex(from, decision => decision.Change is T change && matches(change));
        When(() => Find() >= 0, () => then(_decisions[Find()].By, (T)_decisions[Find()].Change));
    }

    /// <summary>Polls until the condition holds, the patience runs out, or the faults stop.</summary>
    /// <param name="finish">Runs at the end, whether or not the condition was met.</param>
    private void When(Func<bool> condition, Action then, Action? finish = null)
    {
        var deadline = (world.Now + _timeout).AtMost(world.Scenario.FaultsFor - _pollEvery);
        Poll();

        void Poll()
        {
            if (world.Now >= deadline)
            {
                finish?.Invoke();
            }
            else if (condition())
            {
                then();
                finish?.Invoke();
            }
            else
            {
                world.After(_pollEvery, Poll);
            }
        }
    }

    private Machine PrimaryOf(PartitionLedger ledger) => world.MachineOf(ledger.NewestView!.Primary.Node);

    private Machine[] StandbysOf(PartitionLedger ledger) =>
        [.. ledger.NewestView!.InSync.Remove(ledger.NewestView.Primary).Select(r => world.MachineOf(r.Node))];

    private static ReplicaRole? RoleOf(Machine machine, PartitionLedger ledger) =>
        machine.Process?.ReplicaOf(ledger.Partition)?.Replica.Role;

    private static bool Serves(Machine machine, PartitionLedger ledger) =>
        RoleOf(machine, ledger) == ReplicaRole.Primary;

    private static TimeSpan Ms(double milliseconds) => TimeSpan.FromMilliseconds(milliseconds);
}
