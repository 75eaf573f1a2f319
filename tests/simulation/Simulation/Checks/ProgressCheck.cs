using Failover.Simulation.Clients;
using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation.Checks;

/// <summary>What a formation must look like once it has recovered.</summary>
internal sealed class ProgressCheck(World world)
{
    /// <summary>By when a healed formation must serve again, with all its replicas in sync.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(30);

    private string Votes =>
        string.Join(
            "; ",
            world.Machines.Select(m =>
                $"{m.Name} has promised {m.Acceptor.Promised} and {(m.Acceptor.Forgetful ? "is empty" : $"accepted {m.Acceptor.AcceptedAt} for [{string.Join(", ", m.Acceptor.State?.Voters ?? [])}]")}{(m.Process is null ? " (down)" : "")}"
            )
        );

    public void DemandSettled()
    {
        if (
            !world.RunUntil(world.Now + TimeSpan.FromSeconds(10) + (world.Scenario.Latency * 200), () =>
                IsWell() && IsQuiet()
            )
        )
            throw new Violation("progress after healing", $"replicas do not settle: {WhatIsWrong()}");
    }

    public void DemandProgress()
    {
        var start = world.Now;
        var acknowledged = world.Workload.Clients.Select(c => c.Acknowledged).ToArray();

        // Each promotion and each admission is a change of the register, which takes three syncs, one change after the other.
        var syncs = 3 * world.Scenario.Partitions * world.Machines.Count(machine => machine.HasData);
        var end = world.Now + RecoveryTime + (world.Scenario.Latency * 200) + (world.Scenario.SyncTime * syncs);
        IEnumerable<Client> Served() =>
            world.Workload.Clients.Where((client, i) => client.Acknowledged > acknowledged[i]);
        bool HasProgressed()
        {
            // In a session table that is too small, a fast client can evict a slow one before each of its requests.
            if (world.Scenario.SessionCapacity < world.Workload.Names && world.Now > start + ((end - start) / 2))
                Served().ToList().ForEach(client => client.IsPaused = true);
            return IsWell() && Served().Count() == world.Workload.Clients.Count;
        }

        var hasProgressed = world.RunUntil(end, HasProgressed);
        foreach (var client in world.Workload.Clients)
            client.IsPaused = false;
        if (!hasProgressed)
            throw new Violation(
                "progress after healing",
                $"not well after {(end - start).TotalSeconds:0} s: {WhatIsWrong()}; {Votes}"
            );
    }

    public string? WhatIsWrong()
    {
        if (world.Register.Newest is null)
            return "no formation";
        if (!world.Register.Newest.Previous.IsEmpty)
            return "a change of the voters stands half done";
        foreach (var ledger in world.Ledgers)
        {
            var view = ledger.NewestView!;
            if (world.MachineOf(view.Primary.Node).Process is null)
                return $"a dead node still leads {view}";
            if (view.IsBelowFloor)
                return $"{view} has not reached epoch {view.Floor}";
            foreach (
                var machine in world.Machines.Where(m =>
                    m.HasData && m != world.Processes.Dead && !world.Processes.Lost.Contains(m) && !m.IsSwitchedOff
                )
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

        return WhatIsMisplaced(world.Register.Newest);
    }

    public void CheckWhatIsLeft()
    {
        world.Coverage.ProgressChecks.Plan();
        if (world.DiskFaults.MajorityIsLost)
            world.Coverage.ProgressChecks.Skip("a majority of the voters was wiped");

        foreach (var ledger in world.Ledgers)
        {
            ledger.Answers.NothingLost();
            foreach (var replica in ReplicasOf(ledger))
                ledger.SameMap(replica);
        }

        world.Workload.Refusals.Run();
        HistoryCheck.Run(world, world.Workload.Clients);
    }

    private string? WhatIsMisplaced(FormationState state)
    {
        Machine[] holders =
        [
            .. world.Machines.Where(m =>
                m.HasData && world.Members.Stays(m) && m != world.Processes.Dead && !world.Processes.Lost.Contains(m)
            ),
        ];
        if (world.Scenario.LastLoss != LastLoss.None && holders.Any(m => state.StageOf(m.Name) is null))
            return "not all nodes are recorded as members";
        var isShort = holders.Length < Math.Max(state.Copies, world.Scenario.MinInSync);
        foreach (var (node, member) in state.Members.Where(m => m.Value.IsChanging && !isShort))
        {
            // A dead node can be removed, but cannot finish joining.
            if (
                !member.Stays
                || (
                    world.MachineOf(node) is var machine
                    && machine != world.Processes.Dead
                    && !world.Processes.Lost.Contains(machine)
                )
            )
                return $"{node} is still {member.Stage}";
        }

        if (world.Scenario.LastLoss == LastLoss.RemovedNode && world.Processes.Lost.Any(world.Members.Stays))
            return "the lost node is still a member";

        var copies = state.Copies == 0 ? holders.Length : Math.Min(state.Copies, holders.Length);
        var zones = Math.Min(copies, holders.DistinctBy(world.ZoneOf).Count());
        foreach (var (partition, view) in state.Views)
        {
            Machine[] inSync = [.. view.InSync.Select(r => world.MachineOf(r.Node))];
            if (inSync.Count(holders.Contains) != copies)
                return $"partition {partition} does not have {copies} copies: {view}, placed on [{string.Join(", ", view.Placement)}]";
            if (inSync.DistinctBy(world.ZoneOf).Count() < zones)
                return $"partition {partition} is not in {zones} zones: {view}";
        }

        return null;
    }

    private bool IsWell() => WhatIsWrong() is null;

    private IEnumerable<ReplicaHost> ReplicasOf(PartitionLedger ledger) =>
        world.Machines.Select(m => m.Process?.ReplicaOf(ledger.Partition)).OfType<ReplicaHost>();

    /// <summary>Everything committed is known everywhere, and what had a time to live is gone.</summary>
    private bool IsQuiet() =>
        world.Ledgers.All(l =>
            ReplicasOf(l)
                .All(driver =>
                    driver.Replica is var replica
                    && replica.Commit == l.Count
                    && replica.Last.Sequence == l.Count
                    && replica.Entries.ExpiringKeys == 0
                )
        );
}
