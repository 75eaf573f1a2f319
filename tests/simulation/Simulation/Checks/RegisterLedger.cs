namespace Failover.Simulation.Checks;

/// <summary>Sees every state at the moment a majority has accepted it, before anybody in the formation knows.</summary>
internal sealed class RegisterLedger(World world)
{
    private readonly Dictionary<Ballot, HashSet<NodeId>> _acceptedBy = [];
    private readonly Dictionary<long, FormationState> _chosen = [];

    private Ballot _newestBallot;

    /// <summary>The newest state that a majority has accepted.</summary>
    public FormationState? Newest { get; private set; }

    /// <summary>The nodes that have been the only voter at some time.</summary>
    public HashSet<NodeId> SoleVoters { get; } = [];

    public void Persisted(NodeId voter, AcceptorState state)
    {
        if (state.AcceptedAt == Ballot.None || state.AcceptedAt != state.Promised || state.State is not { } accepted)
            return;
        if (accepted.Formation == world.Recovery.PreviousFormation)
            return;
        if (!_acceptedBy.TryGetValue(state.AcceptedAt, out var voters))
            _acceptedBy.Add(state.AcceptedAt, voters = []);
        var isChosen = accepted.VoterConfiguration.IsMajority(voters.Contains);
        if (!voters.Add(voter) || isChosen || !accepted.VoterConfiguration.IsMajority(voters.Contains))
            return;
        if (state.AcceptedAt < _newestBallot)
        {
            ChosenLate(accepted);
            return;
        }

        _newestBallot = state.AcceptedAt;
        Chosen(accepted);
    }

    /// <summary>A new line of states begins, in which nothing of the former one needs to survive but the order of the epochs.</summary>
    public void Recovered(FormationState state)
    {
        _acceptedBy.Clear();
        _chosen.Clear();
        _chosen.Add(state.Version, state);
        _newestBallot = Ballot.None;
        SoleVoters.Add(state.Voters[0]);
        var previous = Newest!;
        Newest = state;
        foreach (var (partition, view) in state.Views)
            world.Ledgers[partition.Value].ViewChosen(view, previous.ViewOf(partition), [], isRecovered: true);
    }

    /// <summary>A straggler completes an older ballot's majority: a newer one must have built on it already.</summary>
    private void ChosenLate(FormationState state)
    {
        if (
            state.Version > Newest!.Version
            || (_chosen.TryGetValue(state.Version, out var known) && !Same(known, state))
        )
            throw new Violation("register is linear", $"version {state.Version} chosen beside {Newest.Version}");
        _chosen.TryAdd(state.Version, state);
    }

    private void Chosen(FormationState state)
    {
        var newest = Newest;
        if (newest is not null && state.Version <= newest.Version)
        {
            // The same state, confirmed again; anything else rewrites what was decided.
            if (state.Version < newest.Version || !Same(state, newest))
                throw new Violation("register is linear", $"version {state.Version} chosen after {newest.Version}");
            return;
        }

        // A version may be skipped: it was accepted by a minority, and another proposer built on it without choosing it.
        if (newest is not null && newest.Formation != state.Formation)
            throw new Violation("register is linear", "another formation was founded");
        _chosen.Add(state.Version, state);
        if (state.Level > (newest?.Level ?? default) && world.Upgrade.LeftBehind(state) is { } machine)
            throw new Violation(
                "nobody is left behind",
                $"level {state.Level} chosen, which {machine.Name} does not speak"
            );
        Newest = state;
        if (state.Voters is [var sole])
            SoleVoters.Add(sole);
        if (world.Logs)
            world.Log(
                $"chosen: {state.Version} by [{string.Join(", ", state.Voters)}] and [{string.Join(", ", state.Previous)}] {string.Join("; ", state.Views.Select(v => $"p{v.Key} {v.Value} on [{string.Join(", ", v.Value.Placement)}]"))} {string.Join(", ", state.Members.Where(m => m.Value.Stage != MemberStage.Active).Select(m => $"{m.Key} {m.Value.Stage}"))}"
            );
        foreach (var (partition, view) in state.Views)
        {
            world.Ledgers[partition.Value].ViewChosen(view, newest?.ViewOf(partition), state.History);
            if (newest?.Version == state.Version - 1)
                world.Ledgers[partition.Value].Placement.Placed(view, state, newest);
        }

        foreach (var node in state.Members.Keys.Where(n => state.StageOf(n) == MemberStage.Removed))
        {
            if (state.VoterConfiguration.All.Contains(node) || state.Views.Values.Any(v => v.On(node) is not null))
                throw new Violation("nothing depends on a removed node", $"{node} in version {state.Version}");
            if (newest?.StageOf(node) != MemberStage.Removed)
                world.Members.Removed(node);
        }
    }

    /// <summary>A proposer calls a state committed: it must have been chosen.</summary>
    public void Committed(FormationState state)
    {
        if (state.Formation == world.Recovery.PreviousFormation)
            return;
        if (!_chosen.TryGetValue(state.Version, out var chosen) || !Same(chosen, state))
            throw new Violation("register is linear", $"version {state.Version} called committed but never chosen");
    }

    private static bool Same(FormationState one, FormationState other) =>
        ReferenceEquals(one, other)
        || (
            one.Formation == other.Formation
            && one.Paused == other.Paused
            && one.Views.SequenceEqual(other.Views)
            && one.Maintenance.SequenceEqual(other.Maintenance)
            && one.Voters.SequenceEqual(other.Voters)
            && one.Previous.SequenceEqual(other.Previous)
            && one.Members.SequenceEqual(other.Members)
            && one.LeasesNeed == other.LeasesNeed
        );
}
