using Failover.Simulation.Injection;

namespace Failover.Simulation.Operators;

/// <summary>Ends all faults, does what an operator would do afterwards, and demands progress.</summary>
internal sealed class Healing(World world)
{
    private readonly PermanentLoss _loss = new(world);

    public void Run()
    {
        if (world.Logs)
            world.Log("HEALED");
        world.Disks.Heal();
        world.Network.Heal();
        world.Monitors.EndSuspension();
        foreach (var outsider in world.Outsiders)
            world.Intruders.TakeAway(outsider);
        world.Recovery.ResetPreviousMembers();
        world.Processes.Dead = world.Scenario.OneStaysDead ? _loss.Expendable() : null;
        world.Coverage.Faults.Plan(world.Scenario.OneStaysDead ? 1 : 0);
        if (world.Scenario.OneStaysDead && world.Processes.Dead is null)
            world.Coverage.Faults.Skip("One node stays dead: every node is needed");
        foreach (var machine in world.Machines)
            world.Processes.Heal(machine);
        if (world.Processes.Dead?.Process is not null)
            world.Processes.Crash(world.Processes.Dead);
        world.Monitors.StopAll();
        world.Monitors.Place();
        OperatorTidiesUp();
        world.Application?.DemandProgress();
        world.Progress.DemandProgress();
        if (_loss.LoseForGood())
            world.Progress.DemandProgress();

        world.Workload.Stop();
        world.Progress.DemandSettled();
    }

    private void OperatorTidiesUp()
    {
        // A promotion that was under way may have left the dead node the only one in sync: then it is needed after all.
        if (
            world.Processes.Dead is { } dead
            && !world.Scenario.LosesAnyNode
            && world.Ledgers.Any(l =>
                l.NewestView is { } v && v.InSync.All(r => r.Node == dead.Name || !_loss.Survives(r, l))
            )
        )
        {
            world.Coverage.Faults.Skip("One node stays dead: every node is needed");
            world.Processes.Dead = null;
            world.Processes.Start(dead);
        }

        // A node whose name was in use stays out until somebody says that its data are the newest.
        foreach (
            var machine in world.Machines.Where(m => m != world.Processes.Dead && m.Process is { IsExcluded: true })
        )
        {
            world.Processes.Crash(machine);
            world.Processes.Start(machine);
        }

        // Again and again until it is done: nobody is told whether a change got through.
        var known = world
            .Machines.Select(m => m.Process?.State)
            .Append(world.Register.Newest)
            .OfType<FormationState>()
            .ToArray();
        if (known.Any(state => state.Paused))
            world.Ask(new Change.SetPaused(false));
        foreach (var node in known.SelectMany(state => state.Maintenance).Distinct())
            world.Ask(new Change.SetMaintenance(node, false));
        foreach (var ledger in world.Ledgers)
        {
            if (ledger.NewestView is { } view && !view.InSync.Any(r => _loss.Survives(r, ledger)))
                world.Monitors.Host?.Process?.Force(ledger.Partition, acceptDataLoss: true);
        }

        world.Members.TidyMembers();

        // What was asked for before the healing may still get through.
        world.After(TimeSpan.FromSeconds(1), OperatorTidiesUp);
    }
}
