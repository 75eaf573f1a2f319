using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Monitor.Policy;
using Failover.Node.Routing;

namespace Failover.Node.Api;

/// <summary>Validates and records changes of the members and voters. The Monitor executes them. Thread-safe.</summary>
internal sealed class MemberOperations(NodeContext context)
{
    private readonly RegisterClient _register = new(context);

    public async Task<ServiceResult<OperationDone>> ChangeMembers(Operation.ChangeMembers operation, TimeSpan timeout)
    {
        // The checks must see every removal that was acknowledged to another operator. Without a majority the proposal outlasts its
        // timeout, and the advice below would come too late.
        var reading = _register.Propose(new Change.Confirm(), timeout);
        await ((Task)reading).WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var read = reading.IsCompleted ? await reading.ConfigureAwait(false) : null;
        if (read?.Outcome is not ProposalOutcome.Done { State: { } state })
            return new RequestError(
                RefusalReason.NoPrimary,
                "no majority of the voters is reachable; if the majority is permanently lost, use `failover recover`"
            );
        if (operation.Add == operation.Remove)
            return new RequestError(
                RefusalReason.Conflict,
                "a node cannot replace itself; restart it with an empty data directory instead"
            );
        if (
            operation.Remove is { } unknown
            && !context.IsKnown(unknown)
            && !state.Members.ContainsKey(unknown)
            && !state.Views.Values.Any(v => v.On(unknown) is not null)
        )
            return new RequestError(RefusalReason.UnknownNode, $"there is no node {unknown} in the formation");

        // A repeated command passes, because the old node is already leaving.
        if (!operation.AllowFewVoters && IsMember(operation.Add) && IsMember(operation.Remove))
            return new RequestError(
                RefusalReason.Conflict,
                $"{operation.Add} is already a member, so this would only remove {operation.Remove}; use `failover node remove`, or confirm with --yes"
            );

        (NodeId, NodeProfile)? added = null;
        if (operation.Add is { } node && state.Members.GetValueOrDefault(node) is not { Stays: true })
        {
            if (context.LiveReport(node)?.Profile is not { } profile)
                return new RequestError(
                    RefusalReason.UnknownNode,
                    $"{node} is not running, or cannot be reached; start it with failover.node = {node}, the secret, and failover.join = {Akka.Actor.Address.Parse(context.Directory.Find(context.Self)!.Address).HostPort().Split('@')[^1]}"
                );
            added = (node, profile);
        }

        var change = new Change.ChangeMembers(added, operation.Remove) { By = operation.By, Checked = state };
        if (change.ApplyTo(state, new ChangeAuthor(default, context.Self)) is ChangeResult.Next { State: var next })
        {
            var memberDirectory = new MemberDirectory(next, context.LiveReport);
            var reason =
                operation.Remove is { } leaving && state.Members.GetValueOrDefault(leaving) is not { Stays: false }
                    ? memberDirectory.WhyNotRemove(leaving, operation.AllowFewVoters)
                    : null;
            if ((reason ?? memberDirectory.WhyNoCapacity(added?.Item1, operation.Remove)) is { } refusal)
                return new RequestError(RefusalReason.Conflict, refusal);
        }

        var message = operation switch
        {
            { Remove: null } => $"adding {operation.Add}",
            { Add: null } => $"removing {operation.Remove}",
            _ => $"replacing {operation.Remove} with {operation.Add}",
        };
        return await _register.Commit(change, message, timeout).ConfigureAwait(false);

        bool IsMember(NodeId? name) => name is { } id && state.Members.GetValueOrDefault(id) is { Stays: true };
    }

    public async Task<ServiceResult<OperationDone>> Recover(Operation.Recover operation, TimeSpan timeout)
    {
        var (plan, refusal) = RecoveryPlan.Of(context);
        if (plan is null)
            return refusal!;
        if (operation.Node != context.Self)
            return new RequestError(RefusalReason.Conflict, $"this node is {context.Self}, not {operation.Node}");

        // Heartbeats alone could be misleading just after a start.
        var read = await _register
            .Propose(new Change.Confirm(), (timeout / 2).AtMost(TimeSpan.FromSeconds(3)))
            .ConfigureAwait(false);
        if (read?.Outcome is ProposalOutcome.Done)
            return RecoveryPlan.NotNeeded;

        context.BeginRecovery(plan.State);
        return new OperationDone(
            plan.State.Version,
            Epoch.None,
            context.Self,
            $"{context.Self} is restarting as the only member of a new formation"
        );
    }

    /// <summary>
    /// Changes the voters in three steps. If this node dies in between, both the old and the new set must form majorities until the Monitor
    /// completes the change.
    /// </summary>
    public async Task<ServiceResult<OperationDone>> ChangeVoters(Operation.SetVoter operation, TimeSpan timeout)
    {
        Change change = operation.Votes ? new Change.AddVoter(operation.Node) : new Change.RemoveVoter(operation.Node);
        var message = operation.Votes ? $"{operation.Node} is a voter" : $"{operation.Node} is no longer a voter";
        while (true)
        {
            var ended = await _register.Propose(change with { By = operation.By }, timeout).ConfigureAwait(false);
            if (ended is not { Outcome: ProposalOutcome.Done { State.Previous.IsEmpty: false } })
                return _register.ResultOf(ended, message);
            change = new Change.SettleVoters();
        }
    }
}
