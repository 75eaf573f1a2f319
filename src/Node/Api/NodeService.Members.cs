using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Monitor.Policy;
using Failover.Node.Routing;
using Failover.Node.Status;

namespace Failover.Node.Api;

/// <summary>Validates and records membership changes. The Monitor executes them.</summary>
internal sealed partial class NodeService
{
    public ServiceResult<MembersDocument> Members => MembersDocumentBuilder.Of(parts);

    public ServiceResult<RecoveryPlan> Recovery => RecoveryPlan.Of(parts);

    private async Task<ServiceResult<OperationDone>> ChangeMembers(Operation.ChangeMembers asked, TimeSpan timeout)
    {
        // The checks must see every removal that was acknowledged to another operator. Without a majority the proposal outlasts its
        // timeout, and the advice below would come too late.
        var reading = ProposeChange(new Change.Confirm(), timeout);
        await ((Task)reading).WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var read = reading.IsCompleted ? await reading.ConfigureAwait(false) : null;
        if (read?.Outcome is not ProposalOutcome.Done { State: { } state })
            return new RequestError(
                RefusalReason.NoPrimary,
                "no majority of the voters is reachable; if the majority is permanently lost, use `failover recover`"
            );
        if (asked.Add == asked.Remove)
            return new RequestError(
                RefusalReason.Conflict,
                "a node cannot replace itself; restart it with an empty data directory instead"
            );
        if (
            asked.Remove is { } unknown
            && !IsKnown(unknown)
            && !state.Members.ContainsKey(unknown)
            && !state.Views.Values.Any(v => v.On(unknown) is not null)
        )
            return new RequestError(RefusalReason.UnknownNode, $"there is no node {unknown} in the formation");

        // A repeated command passes, because the old node is already leaving.
        if (!asked.AllowFewVoters && IsMember(asked.Add) && IsMember(asked.Remove))
            return new RequestError(
                RefusalReason.Conflict,
                $"{asked.Add} is already a member, so this would only remove {asked.Remove}; use `failover node remove`, or confirm with --yes"
            );

        (NodeId, NodeProfile)? added = null;
        if (asked.Add is { } node && state.Members.GetValueOrDefault(node) is not { Stays: true })
        {
            if (parts.LiveReport(node)?.Profile is not { } profile)
                return new RequestError(
                    RefusalReason.UnknownNode,
                    $"{node} is not running, or cannot be reached; start it with failover.node = {node}, the secret, and failover.join = {Akka.Actor.Address.Parse(parts.Directory.Find(Self)!.Address).HostPort().Split('@')[^1]}"
                );
            added = (node, profile);
        }

        var change = new Change.ChangeMembers(added, asked.Remove) { By = asked.By, Checked = state };
        if (change.ApplyTo(state, new ChangeAuthor(default, Self)) is ChangeResult.Next { State: var next })
        {
            var memberDirectory = new MemberDirectory(next, parts.LiveReport);
            var reason =
                asked.Remove is { } leaving && state.Members.GetValueOrDefault(leaving) is not { Stays: false }
                    ? memberDirectory.WhyNotRemove(leaving, asked.AllowFewVoters)
                    : null;
            if ((reason ?? memberDirectory.WhyNoCapacity(added?.Item1, asked.Remove)) is { } refusal)
                return new RequestError(RefusalReason.Conflict, refusal);
        }

        var message = asked switch
        {
            { Remove: null } => $"adding {asked.Add}",
            { Add: null } => $"removing {asked.Remove}",
            _ => $"replacing {asked.Remove} with {asked.Add}",
        };
        return await Propose(change, message, timeout).ConfigureAwait(false);

        bool IsMember(NodeId? name) => name is { } id && state.Members.GetValueOrDefault(id) is { Stays: true };
    }

    private async Task<ServiceResult<OperationDone>> Recover(Operation.Recover asked, TimeSpan timeout)
    {
        var (plan, refusal) = RecoveryPlan.Of(parts);
        if (plan is null)
            return refusal!;
        if (asked.Node != Self)
            return new RequestError(RefusalReason.Conflict, $"this node is {Self}, not {asked.Node}");

        // Heartbeats alone could be misleading just after a start.
        var read = await ProposeChange(new Change.Confirm(), (timeout / 2).AtMost(TimeSpan.FromSeconds(3)))
            .ConfigureAwait(false);
        if (read?.Outcome is ProposalOutcome.Done)
            return RecoveryPlan.NotNeeded;

        parts.BeginRecovery(plan.State);
        return new OperationDone(
            plan.State.Version,
            Epoch.None,
            Self,
            $"{Self} is restarting as the only member of a new formation"
        );
    }
}
