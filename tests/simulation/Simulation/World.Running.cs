using Failover.Core.Membership;
using Failover.Core.Voting;
using Failover.Linearizability;
using Failover.Simulation.Checks;
using Failover.Simulation.Clients;
using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation;

/// <summary>A run: start, faults, healing, progress.</summary>
internal sealed partial class World
{
    /// <summary>By when a healed formation must serve again, with all its replicas in sync.</summary>
    private static readonly TimeSpan _recovery = TimeSpan.FromSeconds(30);

    private readonly SeededRandom _clientSeeds;
    private readonly List<Client> _clients = [];
    private long _operations;
    private Machine? _dead;

    /// <summary>What clients asked for and were told.</summary>
    public List<Operation> History { get; } = [];

    public long NextOperation() => ++_operations;

    public int Names => _clients.Sum(c => c.Names) + (Scenario.Workers * 1_000);

    public bool IsHealed => _healed;

    /// <summary>The writes whose router has reported a timeout.</summary>
    public HashSet<(Core.Store.Bytes Client, long Request)> TimedOut { get; } = [];

    public RefusalCheck Refusals => field ??= new(this);

    public int AcknowledgedWrites => _clients.Sum(c => c.Acknowledged);

    public void Run()
    {
        Start();
        RunUntil(Scenario.FaultsFor);
        foreach (var fault in Triggers.Waiting)
            Coverage.Faults.Skip($"{fault.Kind}: its trigger never fired");
        Finish();
    }

    /// <summary>Ends the faults, and runs the final checks.</summary>
    public void Finish()
    {
        if (_majorityIsLost)
            _clients.ForEach(client => client.Stop());
        else
            HealAndDemandProgress();
        CheckWhatIsLeft();
    }

    public void Start()
    {
        foreach (var machine in Machines)
        {
            if (Scenario.IsUpgrade && !machine.Joins && Random.Below(3) != 0)
                machine.SupportedLevels = Machine.LastRelease;
            if (machine.HasData)
                machine.Logs = [.. Enumerable.Range(0, Scenario.Partitions).Select(_ => NewLog())];
            After(TimeSpan.FromMilliseconds(Random.Between(0, 200)), () => StartProcess(machine));
        }

        for (var i = 0; i < Scenario.Clients; i++)
            _clients.Add(new Client(this, i, _clientSeeds.Fork()));
        foreach (var client in _clients)
            client.Start();
        for (var i = 0; i < Scenario.Workers; i++)
            new QueueWorker(this, _clientSeeds.Fork()).Next();
        PlanOutsiders();
        new FaultSchedule(this).Plan();
        if (Scenario.ReadsFromDeposed)
            new StaleReader(this).Poll();
    }

    private void HealAndDemandProgress()
    {
        if (Logs)
            Log("HEALED");
        _healed = true;
        StormLoss = 0;
        HealSlowNodes();
        _refusing.Clear();
        _monitorAbsent = false;
        Array.Clear(_cut);
        foreach (var outsider in Outsiders)
            TakeAway(outsider);
        ResetPreviousMembers();
        _dead = Scenario.OneStaysDead ? Expendable() : null;
        Coverage.Faults.Plan(Scenario.OneStaysDead ? 1 : 0);
        if (Scenario.OneStaysDead && _dead is null)
            Coverage.Faults.Skip("One node stays dead: every node is needed");
        foreach (var machine in Machines)
            Heal(machine);
        if (_dead?.Process is not null)
            Crash(_dead);
        StopMonitors();
        PlaceMonitor();
        OperatorTidiesUp();
        DemandProgress();
        if (LoseForGood())
            DemandProgress();

        foreach (var client in _clients)
            client.Stop();
        if (!RunUntil(Now + TimeSpan.FromSeconds(10) + (Scenario.Latency * 200), () => IsWell() && IsQuiet()))
            throw new Violation("progress after healing", $"replicas do not settle: {WhatIsWrong()}");
    }

    private void DemandProgress()
    {
        var start = Now;
        var acknowledged = _clients.ConvertAll(c => c.Acknowledged);

        // Each promotion and each admission is a change of the register, which takes three syncs, one change after the other.
        var syncs = 3 * Scenario.Partitions * Machines.Count(machine => machine.HasData);
        var end = Now + _recovery + (Scenario.Latency * 200) + (Scenario.SyncTime * syncs);
        IEnumerable<Client> Served() => _clients.Where((client, i) => client.Acknowledged > acknowledged[i]);
        bool HasProgressed()
        {
            // In a session table that is too small, a fast client can evict a slow one before each of its requests.
            if (Scenario.SessionCapacity < Names && Now > start + ((end - start) / 2))
                Served().ToList().ForEach(client => client.IsPaused = true);
            return IsWell() && Served().Count() == _clients.Count;
        }

        var hasProgressed = RunUntil(end, HasProgressed);
        _clients.ForEach(client => client.IsPaused = false);
        if (!hasProgressed)
            throw new Violation(
                "progress after healing",
                $"not well after {(end - start).TotalSeconds:0} s: {WhatIsWrong()}; {Votes}"
            );
    }

    /// <summary>A node that the others can do without: nobody's only in-sync replica lives on it, and enough others remember.</summary>
    private Machine? Expendable()
    {
        if (Scenario.LosesAnyNode)
        {
            var primary = Ledgers[0].NewestView?.Primary.Node;
            var victim = primary is { } node && Random.Below(3) > 0 ? MachineOf(node) : Random.Pick(Machines);
            return Register.Newest?.CopyCount == Scenario.DataNodes && Remember(victim) ? victim : null;
        }

        var candidates = Machines.Where(m =>
            Remember(m)
            && Ledgers.All(l => l.NewestView is { } view && view.InSync.Any(r => r.Node != m.Name && Survives(r, l)))
        );
        return candidates.FirstOrDefault(m => m.Process is null) ?? candidates.FirstOrDefault();
    }

    /// <summary>
    /// Whether the voters can go on without this one. So many must remember that those can learn who never voted, as one whose disk
    /// failed before the formation was founded; and a majority, if perhaps nobody knows yet that it was founded.
    /// </summary>
    private bool Remember(Machine without) =>
        Register.Newest is not { } newest
        || Machines
            .Select(m => m.Acceptor.State)
            .OfType<FormationState>()
            .Where(state => state.Version > newest.Version)
            .Append(newest)
            .SelectMany(state => state.VoterConfiguration.Lists)
            .All(list =>
            {
                var majority = FormationState.MajorityOf(list.Length);
                return list.Count(v => v != without.Name && Remembers(MachineOf(v).Acceptor, newest))
                    >= (newest.Version > 1 ? list.Length - majority + 1 : majority);
            });

    /// <summary>A voter that has accepted nothing since a failed bootstrap counts as empty.</summary>
    private static bool Remembers(AcceptorState votes, FormationState newest) =>
        !votes.Forgetful && (votes.State is null || votes.State.Formation == newest.Formation);

    private bool Survives(ReplicaId replica, PartitionLedger ledger) =>
        MachineOf(replica.Node).Logs[ledger.Partition.Value].Data == replica.Data;

    private void Heal(Machine machine)
    {
        if (machine == _dead)
            return;
        if (machine.Paused)
            Resume(machine);
        foreach (var partition in machine.Process?.Replicas.ToArray() ?? [])
            partition.Hang(false);
        machine.Process?.Board.HealthFault = null;
        if (machine.Process is { } process && process.Replicas.Any(p => p.Replica.Role == ReplicaRole.Failed))
            Crash(machine);
        if (machine.Process is { HasLostVotes: true } || machine.Logs.Any(log => log.Failing))
            Crash(machine);
        if (machine.SupportedLevels != ProtocolLevelRange.Own || machine.Process is { IsExcluded: true })
            Crash(machine);
        StartProcess(machine);
    }

    private void OperatorTidiesUp()
    {
        // A promotion that was under way may have left the dead node the only one in sync: then it is needed after all.
        if (
            _dead is { } dead
            && !Scenario.LosesAnyNode
            && Ledgers.Any(l => l.NewestView is { } v && v.InSync.All(r => r.Node == dead.Name || !Survives(r, l)))
        )
        {
            Coverage.Faults.Skip("One node stays dead: every node is needed");
            _dead = null;
            StartProcess(dead);
        }

        // A node whose name was in use stays out until somebody says that its data are the newest.
        foreach (var machine in Machines.Where(m => m != _dead && m.Process is { IsExcluded: true }))
        {
            Crash(machine);
            StartProcess(machine);
        }

        // Again and again until it is done: nobody is told whether a change got through.
        var known = Machines.Select(m => m.Process?.State).Append(Register.Newest).OfType<FormationState>().ToArray();
        if (known.Any(state => state.Paused))
            Ask(new Change.SetPaused(false));
        foreach (var node in known.SelectMany(state => state.Maintenance).Distinct())
            Ask(new Change.SetMaintenance(node, false));
        foreach (var ledger in Ledgers)
        {
            if (ledger.NewestView is { } view && !view.InSync.Any(r => Survives(r, ledger)))
                _monitorHost?.Process?.Force(ledger.Partition, acceptDataLoss: true);
        }

        TidyMembers();

        // What was asked for before the healing may still get through.
        After(TimeSpan.FromSeconds(1), OperatorTidiesUp);
    }

    private string Votes =>
        string.Join(
            "; ",
            Machines.Select(m =>
                $"{m.Name} has promised {m.Acceptor.Promised} and {(m.Acceptor.Forgetful ? "is empty" : $"accepted {m.Acceptor.AcceptedAt} for [{string.Join(", ", m.Acceptor.State?.Voters ?? [])}]")}{(m.Process is null ? " (down)" : "")}"
            )
        );

    private bool IsWell() => WhatIsWrong() is null;

    public string? WhatIsWrong()
    {
        if (Register.Newest is null)
            return "no formation";
        if (!Register.Newest.Previous.IsEmpty)
            return "a change of the voters stands half done";
        foreach (var ledger in Ledgers)
        {
            var view = ledger.NewestView!;
            if (MachineOf(view.Primary.Node).Process is null)
                return $"a dead node still leads {view}";
            if (view.IsBelowFloor)
                return $"{view} has not reached epoch {view.Floor}";
            foreach (
                var machine in Machines.Where(m => m.HasData && m != _dead && !_lost.Contains(m) && !m.IsSwitchedOff)
            )
            {
                if (machine.Process is not { } process)
                    return $"{machine.Name} is down";
                if (process.ReplicaOf(ledger.Partition) is not { } replica)
                {
                    if (view.On(machine.Name) is null)
                        continue;
                    return $"{machine.Name} has no replica, in {view}";
                }

                var wanted = replica.Self == view.Primary ? ReplicaRole.Primary : ReplicaRole.Standby;
                if (replica.Replica.Role != wanted)
                    return $"{replica.Self} is {replica.Replica.Role} in partition {ledger.Partition}, {view}";
                if (!view.Contains(replica.Self))
                    return $"{replica.Self} is not in {view}";
            }
        }

        return WhatIsMisplaced(Register.Newest);
    }

    private IEnumerable<ReplicaHost> ReplicasOf(PartitionLedger ledger) =>
        Machines.Select(m => m.Process?.ReplicaOf(ledger.Partition)).OfType<ReplicaHost>();

    /// <summary>Everything committed is known everywhere, and what had a time to live is gone.</summary>
    private bool IsQuiet() =>
        Ledgers.All(l =>
            ReplicasOf(l)
                .All(driver =>
                    driver.Replica is var replica
                    && replica.Commit == l.Count
                    && replica.Last.Sequence == l.Count
                    && replica.Entries.ExpiringKeys == 0
                )
        );

    private void CheckWhatIsLeft()
    {
        Coverage.ProgressChecks.Plan();
        if (_majorityIsLost)
            Coverage.ProgressChecks.Skip("a majority of the voters was wiped");

        foreach (var ledger in Ledgers)
        {
            ledger.NothingLost();
            foreach (var replica in ReplicasOf(ledger))
                ledger.SameMap(replica);
        }

        Refusals.Run();
        HistoryCheck.Run(this, _clients);
    }
}
