using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Core.Replication;
using Failover.Core.Voting;

namespace Failover.Monitor.Policy;

/// <summary>Proposes a new formation's first state.</summary>
internal sealed class FormationBootstrap(PolicyContext context, MembershipPlanner members)
{
    /// <summary>Since when all configured voters have been up; null while one is missing.</summary>
    private Instant? _allVotersSince;
    private bool _isProposing;

    /// <summary>If any node reports a formation, the register is unreachable rather than empty.</summary>
    private NodeId? NodeWithFormation =>
        context.Nodes.Values.FirstOrDefault(n => n.Report?.Formation is not null)?.Node;

    private NodeId[] MissingVoters => [.. context.Options.Voters.Where(voter => context.ReportOf(voter) is null)];

    public void Review(Instant now, ICollection<PolicyEffect> effects)
    {
        if (
            context.Options.PolicyRole != PolicyRole.Monitor
            || _isProposing
            || context.Options.Voters.IsEmpty
            || NodeWithFormation is not null
        )
            return;

        // An empty majority may have lost its disks, and a missing voter may hold the only copy of the data.
        _allVotersSince = MissingVoters is [] ? _allVotersSince ?? now : null;
        if (_allVotersSince is not { } since)
            return;

        // Data nodes take longer to start with many partitions, and one that misses the bootstrap leads none of them.
        var givesUpWaitingAt = since + (context.Options.BootstrapTimeout * (1 + (context.Options.Partitions / 256)));
        if (SomeReplicaStarts() && now < givesUpWaitingAt)
        {
            context.WakeAt(givesUpWaitingAt);
            return;
        }

        if (FirstState() is not { } create)
        {
            context.WakeAt(now + context.Options.BootstrapTimeout);
            return;
        }

        _isProposing = true;
        effects.Add(new PolicyEffect.Propose(create));
    }

    public void OnForced(FormationState? state, PolicyInput.BootstrapForced forced, ICollection<PolicyEffect> effects)
    {
        var refusal = WhyNotBootstrap(state);
        if (refusal is not null || FirstState() is not { } create)
        {
            effects.Add(new PolicyEffect.Refuse(forced.Token, refusal ?? "no data node is ready with an empty store"));
            return;
        }

        create = create with { By = forced.By };
        effects.Add(new PolicyEffect.AnswerWith(forced.Token, create));
        effects.Add(new PolicyEffect.Propose(create));
    }

    public void OnProposalEnded(Change change)
    {
        if (change is Change.Create)
            _isProposing = false;
    }

    private string? WhyNotBootstrap(FormationState? state)
    {
        if (state is not null)
            return "the formation already exists";
        if (NodeWithFormation is { } node)
            return $"{node} holds the data of an existing formation";
        if (context.Options.Voters.IsEmpty)
            return "this node has no failover.voters, because it joins an existing formation";
        var missing = MissingVoters;
        return context.Options.Voters.Length - missing.Length < FormationState.MajorityOf(context.Options.Voters.Length)
            ? $"a bootstrap needs a majority of the voters: start {ListFormatting.List(missing, "or")}"
            : null;
    }

    /// <returns>Null while the data nodes are not ready.</returns>
    private Change.Create? FirstState()
    {
        // A node with many replicas reports them ready over several heartbeats. It would be left out of the last partitions.
        if (context.Nodes.Values.Any(n => context.IsUp(n.Node) && n.Report is { } report && IsPartlyStarted(report)))
            return null;

        var views = ImmutableSortedDictionary.CreateBuilder<PartitionId, View>();
        // No data node may be configured for as many partitions as this one. All nodes adopt the count that is committed.
        var hosted = context.Nodes.Values.Where(n => context.IsUp(n.Node)).Max(n => n.Report?.Replicas.Length) ?? 0;
        for (var i = 0; i < Math.Clamp(hosted, 1, context.Options.Partitions); i++)
        {
            var partition = new PartitionId(i);
            var empty = EmptyReplicas(partition);
            if (empty.Length == 0)
                return null;

            // Empty replicas are identical, so all start in sync. Primaries are assigned round-robin.
            views.Add(partition, new View(new Epoch(1), empty[i % empty.Length], empty));
        }

        var all = CommonCapabilities.Of(context.Options.Voters, context.ReportOf);
        return members.WithMembers(
            new Change.Create(context.Options.NewFormation, context.Options.Voters, views.ToImmutable())
            {
                // An absent voter may run the last release.
                Level = all.Level > ProtocolLevel.Minimum ? all.Level : ProtocolLevel.Minimum,
                IsSigned = all.Sign,
            }
        );
    }

    private static bool IsPartlyStarted(NodeReport report) =>
        report.Replicas.Any(r => r.Role == ReplicaRole.Joining)
        && report.Replicas.Any(r => r is { Role: ReplicaRole.Starting, Idle.Ticks: 0 });

    private bool SomeReplicaStarts() =>
        context.Nodes.Values.Any(n =>
            n.Report is { } report && report.Replicas.Any(r => r.Role == ReplicaRole.Starting)
        );

    private ImmutableArray<ReplicaId> EmptyReplicas(PartitionId partition) =>
        [
            .. context
                .Nodes.Values.Where(n => context.IsUp(n.Node))
                .Select(n => n.Report?.Of(partition))
                .Where(r => r is { Role: ReplicaRole.Joining } && r.Last == Position.Zero)
                .Select(r => r!.Replica)
                .OrderBy(r => r.Node),
        ];
}
