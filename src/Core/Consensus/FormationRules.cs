using Failover.Core.Membership;
using static Failover.Core.Consensus.Change;
using static Failover.Core.Consensus.ChangeResult;

namespace Failover.Core.Consensus;

/// <summary>The rules for the first state, the formation's settings, and what it notes about a node.</summary>
internal static class FormationRules
{
    public static ChangeResult Bootstrap(Create change, ChangeAuthor author)
    {
        var empty = new FormationState(change.Formation, 0, change.Voters, change.Views, false, [], [])
        {
            Level = change.Level,
            IsSigned = change.IsSigned,
            Members = change.Members,
            Copies = change.Copies,
        };
        var first = change.Views.Count == 1 ? change.Views.Values.First().Primary.Node : (NodeId?)null;
        return new Next(empty.Next(author, DecisionKind.Created, "a new formation", epoch: new Epoch(1), to: first));
    }

    public static ChangeResult Apply(OfFormation change, FormationState state, ChangeAuthor author) =>
        change switch
        {
            RaiseLevel raise => Raise(raise, state, author),
            RequireSignatures => Sign(state, author),
            SetPaused(var paused) => Pause(paused, state, author),
            SetMaintenance(var node, var enabled) => Maintain(node, enabled, state, author),
            RecordLimits(var node, var limits) => Limit(node, limits, state),
            RecordSlowness slowness => Note(slowness, state, author),
            ExplainFailovers explanation => Explain(explanation, state),
            // A 0.4.0 node would drop these fields with its next change.
            RecordDataEvents or RecordBackup when state.Level < ProtocolLevel.SafeDefaults => new Refused(
                $"it needs protocol level {ProtocolLevel.SafeDefaults}: finish the upgrade"
            ),
            RecordDataEvents events => Note(events, state),
            RecordBackup => new Next(state with { Version = state.Version + 1, LastBackup = author.At }),
        };

    private static ChangeResult Raise(RaiseLevel change, FormationState state, ChangeAuthor author)
    {
        if (state.Level >= change.To)
            return new Unchanged(state);
        if (change.VotersSince < state.VotersSince)
            return new Refused("the voters changed concurrently");
        var reason = $"all members support protocol level {change.To}";
        return new Next((state with { Level = change.To }).Next(author, DecisionKind.LevelRaised, reason));
    }

    private static ChangeResult Sign(FormationState state, ChangeAuthor author)
    {
        if (state.IsSigned)
            return new Unchanged(state);
        var next = state with { IsSigned = true };
        return new Next(next.Next(author, DecisionKind.SecretRequired, "all members have failover.secret"));
    }

    private static ChangeResult Pause(bool paused, FormationState state, ChangeAuthor author)
    {
        var kind = paused ? DecisionKind.Paused : DecisionKind.Resumed;
        return state.Paused == paused
            ? new Unchanged(state)
            : new Next((state with { Paused = paused }).Next(author, kind));
    }

    private static ChangeResult Maintain(NodeId node, bool enabled, FormationState state, ChangeAuthor author)
    {
        if (state.Maintenance.Contains(node) == enabled)
            return new Unchanged(state);
        var (nodes, kind) = enabled
            ? (state.Maintenance.Add(node), DecisionKind.MaintenanceEnabled)
            : (state.Maintenance.Remove(node), DecisionKind.MaintenanceDisabled);
        return new Next((state with { Maintenance = nodes }).Next(author, kind, to: node));
    }

    private static ChangeResult Limit(NodeId node, NodeLimits limits, FormationState state)
    {
        if (state.Limits.GetValueOrDefault(node) == limits || state.StageOf(node) == MemberStage.Removed)
            return new Unchanged(state);
        var all = limits == default ? state.Limits.Remove(node) : state.Limits.SetItem(node, limits);
        return new Next(state with { Version = state.Version + 1, Limits = all });
    }

    private static ChangeResult Note(RecordDataEvents change, FormationState state)
    {
        if (state.DataEvents.Any(known => known.Batch == change.Batch))
            return new Unchanged(state);
        // Readers of the history identify an entry by its version.
        foreach (var happened in change.Events)
        {
            var entry = happened with { Version = state.Version + 1, Batch = change.Batch };
            state = state with { Version = entry.Version, DataEvents = entry.AddTo(state.DataEvents) };
        }

        return new Next(state);
    }

    private static ChangeResult Explain(ExplainFailovers change, FormationState state)
    {
        if (!state.History.Any(change.Concerns))
            return new Unchanged(state);
        var history = state.History.Select(entry =>
            change.Concerns(entry) ? entry with { Evidence = entry.Evidence.Add(change.Evidence) } : entry
        );
        return new Next(state with { Version = state.Version + 1, History = [.. history] });
    }

    private static ChangeResult Note(RecordSlowness change, FormationState state, ChangeAuthor author)
    {
        if (change.IsIn(state))
            return new Unchanged(state);
        var (node, evidence) = change;
        return new Next(
            evidence is null
                ? state.Next(author, DecisionKind.NodeSlowCleared, $"{node} is no longer slow", to: node)
                : state.Next(author, DecisionKind.NodeSlow, $"{node} is slow", to: node, evidence: [evidence])
        );
    }
}
