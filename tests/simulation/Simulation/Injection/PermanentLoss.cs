using Failover.Simulation.Checks;
using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation.Injection;

/// <summary>Chooses machines that the formation must be able to do without after the healing.</summary>
internal sealed class PermanentLoss(World world)
{
    /// <returns>False if the formation could not do without these machines, now or after a change that is in flight.</returns>
    public bool LoseForGood()
    {
        if (world.Scenario.LastLoss == LastLoss.None)
            return false;

        world.Coverage.Faults.Plan();
        Machine[] LostWith(Machine first) =>
            world.Scenario.LastLoss == LastLoss.Zone
                ? [.. world.Machines.Where(m => world.ZoneOf(m) == world.ZoneOf(first))]
                : [first];
        var choices = world.Machines.Where(world.Members.Stays).Select(LostWith).Where(CanDoWithout).ToArray();
        // A removal changes the voters too, and waits for an operator if those that stay have no live majority.
        var isChanging = world.Voting.IsChangingVoters || world.Members.IsChangingMembers;
        if (isChanging || choices is [])
        {
            var reason = isChanging ? "the voters are changing" : "too few voters or copies would be left";
            world.Coverage.Faults.Skip($"Permanent loss: {reason}");
            return false;
        }

        world.Processes.Lose(world.Random.Pick(choices));
        return true;
    }

    /// <summary>A node that the others can do without: nobody's only in-sync replica lives on it, and enough others remember.</summary>
    public Machine? Expendable()
    {
        if (world.Scenario.LosesAnyNode)
        {
            var primary = world.Ledgers[0].NewestView?.Primary.Node;
            var victim =
                primary is { } node && world.Random.Below(3) > 0
                    ? world.MachineOf(node)
                    : world.Random.Pick(world.Machines);
            return world.Register.Newest?.CopyCount == world.Scenario.DataNodes && Remember(victim) ? victim : null;
        }

        var candidates = world.Machines.Where(m =>
            Remember(m)
            && world.Ledgers.All(l =>
                l.NewestView is { } view && view.InSync.Any(r => r.Node != m.Name && Survives(r, l))
            )
        );
        return candidates.FirstOrDefault(m => m.Process is null) ?? candidates.FirstOrDefault();
    }

    public bool Survives(ReplicaId replica, PartitionLedger ledger) =>
        world.MachineOf(replica.Node).Logs[ledger.Partition.Value].Data == replica.Data;

    private bool CanDoWithout(Machine[] lost)
    {
        var state = world.Register.Newest!;
        bool IsLeft(NodeId node) => !lost.Contains(world.MachineOf(node));
        return !(world.Members.Copies == 1 && lost.Any(m => m.HasData))
            && PossibleStates(state)
                .All(possible =>
                    possible.VoterConfiguration.IsMajority(v =>
                        IsLeft(v) && world.MachineOf(v) is { Process: not null, Acceptor.Forgetful: false }
                    )
                )
            && PossibleStates(state)
                .SelectMany(possible => possible.Views.Values)
                .All(v =>
                    v.InSync.Count(r => IsLeft(r.Node)) >= InSyncMinimum.Of(world.Scenario.MinInSync, state.CopyCount)
                );
    }

    /// <summary>The committed state, and those that may follow it because they are accepted somewhere or being proposed.</summary>
    private IEnumerable<FormationState> PossibleStates(FormationState newest) =>
        world
            .Machines.SelectMany(m =>
                m.Process is { } process ? process.PendingEvictions.Concat(process.VoterChanges) : []
            )
            .Select(change => (change.ApplyTo(newest, new ChangeAuthor(default, default)) as ChangeResult.Next)?.State)
            .Concat(world.Machines.Select(m => m.Acceptor.State))
            .OfType<FormationState>()
            .Where(state => state.Version > newest.Version)
            .Append(newest);

    /// <summary>
    /// Whether the voters can go on without this one. So many must remember that those can learn who never voted, as one whose disk
    /// failed before the formation was founded; and a majority, if perhaps nobody knows yet that it was founded.
    /// </summary>
    private bool Remember(Machine without) =>
        world.Register.Newest is not { } newest
        || world
            .Machines.Select(m => m.Acceptor.State)
            .OfType<FormationState>()
            .Where(state => state.Version > newest.Version)
            .Append(newest)
            .SelectMany(state => state.VoterConfiguration.Lists)
            .All(list =>
            {
                var majority = FormationState.MajorityOf(list.Length);
                return list.Count(v => v != without.Name && Remembers(world.MachineOf(v).Acceptor, newest))
                    >= (newest.Version > 1 ? list.Length - majority + 1 : majority);
            });

    /// <summary>A voter that has accepted nothing since a failed bootstrap counts as empty.</summary>
    private static bool Remembers(AcceptorState votes, FormationState newest) =>
        !votes.Forgetful && (votes.State is null || votes.State.Formation == newest.Formation);
}
