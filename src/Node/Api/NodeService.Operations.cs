using Akka.Actor;
using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Core.Replication;
using Failover.Core.Voting;
using Failover.Node.Routing;

namespace Failover.Node.Api;

/// <summary>Operator commands, and the switchovers of a graceful shutdown.</summary>
internal sealed partial class NodeService
{
    public Task<ServiceResult<OperationDone>> Operate(
        Operation operation,
        TimeSpan timeout,
        CancellationToken cancellation
    ) =>
        operation switch
        {
            Operation.Switchover m => SwitchOver(
                m.Partition ?? new(0),
                m.To,
                "an operator asked for it",
                m.By,
                timeout,
                cancellation
            ),
            Operation.ForceFailover m => ForceFailover(m, timeout, cancellation),
            Operation.Bootstrap => Bootstrap(operation.By, timeout, cancellation),
            Operation.SetMaintenance m when !IsKnown(m.Node) => Task.FromResult<ServiceResult<OperationDone>>(
                new RequestError(RefusalReason.UnknownNode, $"there is no node {m.Node} in the formation")
            ),
            Operation.SetMaintenance m => Propose(
                new Change.SetMaintenance(m.Node, m.Enabled) { By = m.By },
                m.Enabled ? $"{m.Node} is in maintenance" : $"{m.Node} is no longer in maintenance",
                timeout
            ),
            Operation.Rebalance => Rebalance(operation.By, timeout, cancellation),
            Operation.Restore m => Restore(m.HighestVersion, m.By, timeout, cancellation),
            Operation.ChangeMembers m => ChangeMembers(m, timeout),
            Operation.Recover m => Recover(m, timeout),
            Operation.Upgrade => Upgrade(operation.By, timeout),
            Operation.SetVoter m when !IsKnown(m.Node) => Task.FromResult<ServiceResult<OperationDone>>(
                new RequestError(RefusalReason.UnknownNode, $"there is no node {m.Node} in the formation")
            ),
            Operation.SetVoter m => ChangeVoters(m, timeout),
            Operation.SetPaused m => Propose(
                new Change.SetPaused(m.Paused) { By = m.By },
                m.Paused ? "automatic failover is paused" : "automatic failover is resumed",
                timeout
            ),
            _ => throw new System.Diagnostics.UnreachableException($"Unhandled operation: {operation}"),
        };

    /// <summary>Switches this node's primaries over to standbys before it stops. Does not wait for dead nodes.</summary>
    public async Task HandOverAll(TimeSpan timeout)
    {
        if (parts.StateCache.State is not { } state)
            return;
        var switchovers =
            from view in state.Views
            where view.Value.Primary.Node == Self && view.Value.InSync.Any(r => r.Node != Self && IsAlive(r.Node))
            select SwitchOver(view.Key, null, $"{Self} is stopping", null, timeout, CancellationToken.None);
        await Task.WhenAll(switchovers).ConfigureAwait(false);
    }

    /// <summary>Picks a healthy successor. Null leaves the choice to the primary, which does not know the standbys' faults.</summary>
    private NodeId? Choose(PartitionId partition)
    {
        if (parts.StateCache.State is not { } state || state.ViewOf(partition) is not { } view)
            return null;
        var others = view.InSync.Select(r => r.Node).Where(n => n != view.Primary.Node).ToArray();
        var fit = others.Where(n => IsFit(n) && !state.Maintenance.Contains(n)).ToArray();
        return fit.Length > 0 && fit.Length < others.Length ? fit[0] : null;
    }

    private async Task<ServiceResult<OperationDone>> SwitchOver(
        PartitionId partition,
        NodeId? to,
        string reason,
        string? by,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        if (to is { } target && !IsKnown(target))
            return new RequestError(RefusalReason.UnknownNode, $"there is no node {target} in the formation");
        var answer = await Submit(
                new Submission(RequestKind.Switchover, partition, timeout, e => new Request.Switchover(
                    e.Id,
                    partition,
                    e.Node,
                    reason
                )
                {
                    Evidence = Change.EvidenceOf(by),
                })
                {
                    Node = to ?? Choose(partition),
                },
                cancellation
            )
            .ConfigureAwait(false);
        return answer switch
        {
            { Value: RequestOutcome.SwitchedOver done } => new OperationDone(
                parts.StateCache.State?.Version ?? 0,
                done.Epoch,
                done.Primary,
                $"{done.Primary} is primary of partition {partition} in epoch {done.Epoch}"
            ),
            { Refusal: { } refusal } => refusal,
            _ => throw new InvalidOperationException($"unexpected response to a switchover: {answer.Value}"),
        };
    }

    /// <summary>Without a partition, it applies to all that wait for recovery, or else to partition 0.</summary>
    private async Task<ServiceResult<OperationDone>> ForceFailover(
        Operation.ForceFailover force,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var partitions = force.Partition is { } named ? [named] : WaitingForRecovery();
        if (partitions.Length <= 1)
            return await ForceFailover(partitions.FirstOrDefault(), force, timeout, cancellation).ConfigureAwait(false);

        var answers = await Task.WhenAll(partitions.Select(p => ForceFailover(p, force, timeout, cancellation)))
            .ConfigureAwait(false);
        List<OperationDone> done = [];
        return Collect(answers, done, partitions.Length, "partitions were failed over") is { } refusal
            ? refusal
            : Summarize(done);
    }

    private PartitionId[] WaitingForRecovery() =>
        [
            .. from view in parts.StateCache.State?.Views ?? ImmutableSortedDictionary<PartitionId, View>.Empty
            let awaited = RecoveryWait.Awaited(view.Value, node =>
                IsAlive(node) ? parts.PeerStatuses.Peers.GetValueOrDefault(node)?.Report?.Of(view.Key) : null
            )
            where !awaited.IsEmpty
            select view.Key,
        ];

    private async Task<ServiceResult<OperationDone>> ForceFailover(
        PartitionId partition,
        Operation.ForceFailover force,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var request = new ForceFailover(partition, force.AcceptDataLoss) { By = force.By };
        var ended = await AskStandIn(request, timeout, cancellation).ConfigureAwait(false);
        return ended switch
        {
            null => NoDecision(timeout),
            FailoverForced.Done done => DoneWith(done.State, partition),
            FailoverForced.Refused refused => new RequestError(RefusalReason.Conflict, refused.Reason),
            FailoverForced.Healthy => await SwitchOver(
                    partition,
                    null,
                    "an operator asked for a failover",
                    force.By,
                    timeout,
                    cancellation
                )
                .ConfigureAwait(false),
            _ => throw new System.Diagnostics.UnreachableException($"Unhandled end: {ended}"),
        };
    }

    private async Task<ServiceResult<OperationDone>> Bootstrap(
        string? by,
        TimeSpan timeout,
        CancellationToken cancellation
    ) =>
        await AskStandIn(new ForceBootstrap(by), timeout, cancellation).ConfigureAwait(false) switch
        {
            FailoverForced.Done done => DoneWith(done.State, new PartitionId(0)) with
            {
                Message = "a new formation was bootstrapped",
            },
            FailoverForced.Refused refused => new RequestError(RefusalReason.Conflict, refused.Reason),
            _ => NoDecision(timeout),
        };

    /// <returns>Null if it did not decide in time.</returns>
    private async Task<FailoverForced?> AskStandIn(object request, TimeSpan timeout, CancellationToken cancellation)
    {
        try
        {
            return await parts.StandIn.Ask<FailoverForced>(request, timeout, cancellation).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private static RequestError NoDecision(TimeSpan timeout) =>
        new(
            RefusalReason.NoPrimary,
            $"no decision within {timeout.TotalSeconds:0.#} s: is a majority of the voters running?"
        );

    private static OperationDone DoneWith(FormationState? state, PartitionId partition)
    {
        var view = state?.ViewOf(partition);
        var message = view is null
            ? "done"
            : $"{view.Primary.Node} is primary of partition {partition} in epoch {view.Epoch}";
        return new OperationDone(state?.Version ?? 0, view?.Epoch ?? default, view?.Primary.Node, message);
    }

    private async Task<ServiceResult<OperationDone>> Upgrade(string? by, TimeSpan timeout)
    {
        if (parts.StateCache.State is not { } state)
            return new RequestError(RefusalReason.NoPrimary, "the formation's state is not known yet");
        if (state.Level >= ProtocolLevel.Newest)
            return DoneWith(state, new PartitionId(0)) with
            {
                Message = $"the protocol level is already {state.Level}",
            };
        var all = NodeSnapshotBuilder.CapabilitiesOf(parts, state);
        if (all.Level <= state.Level)
            return new RequestError(
                RefusalReason.Conflict,
                $"these nodes run an older release or are unreachable: {string.Join(", ", all.Holding)}"
            );
        return await Propose(
                new Change.RaiseLevel(all.Level) { VotersSince = state.VotersSince, By = by },
                $"the protocol level is {all.Level}: older releases can no longer join",
                timeout
            )
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Changes the voters in three steps. If this node dies in between, both the old and the new set must form majorities until the Monitor
    /// completes the change.
    /// </summary>
    private async Task<ServiceResult<OperationDone>> ChangeVoters(Operation.SetVoter operation, TimeSpan timeout)
    {
        Change change = operation.Votes ? new Change.AddVoter(operation.Node) : new Change.RemoveVoter(operation.Node);
        var message = operation.Votes ? $"{operation.Node} is a voter" : $"{operation.Node} is no longer a voter";
        while (true)
        {
            var ended = await ProposeChange(change with { By = operation.By }, timeout).ConfigureAwait(false);
            if (ended is not { Outcome: ProposalOutcome.Done { State.Previous.IsEmpty: false } })
                return Answer(ended, message);
            change = new Change.SettleVoters();
        }
    }

    private async Task<ServiceResult<OperationDone>> Propose(Change change, string message, TimeSpan timeout) =>
        Answer(await ProposeChange(change, timeout).ConfigureAwait(false), message);

    /// <returns>Null if the register did not answer.</returns>
    private async Task<ChangeEnded?> ProposeChange(Change change, TimeSpan timeout)
    {
        try
        {
            return await parts
                .Voter.Ask<ChangeEnded>(new ProposeChange(change, timeout), timeout + parts.ReplicaTimeout)
                .ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private ServiceResult<OperationDone> Answer(ChangeEnded? ended, string message) =>
        ended?.Outcome switch
        {
            null when new SlowDisks(parts.PeerStatuses.Peers).Description is { } slow => new RequestError(
                RefusalReason.NoPrimary,
                $"the decision is not stored yet, and may still take effect: {slow}"
            ),
            null => new RequestError(RefusalReason.NoPrimary, "the register did not respond"),
            ProposalOutcome.Done done => DoneWith(done.State, new PartitionId(0)) with { Message = message },
            ProposalOutcome.Refused refused => new RequestError(RefusalReason.Conflict, refused.Reason),
            ProposalOutcome.Unknown unknown => new RequestError(RefusalReason.NoPrimary, unknown.Reason),
            var other => throw new System.Diagnostics.UnreachableException($"Unhandled outcome: {other}"),
        };
}
