using Akka.Actor;
using Failover.Core.Consensus;
using Failover.Core.Replication;
using Failover.Core.Voting;
using Failover.Monitor.Policy;
using Failover.Node.Routing;

namespace Failover.Node.Api;

/// <summary>The operations that choose primaries: switchover, forced failover, bootstrap and rebalance. Thread-safe.</summary>
internal sealed class PrimaryOperations(NodeContext context, RouterClient router)
{
    /// <summary>The other voters may be stopping too.</summary>
    private static readonly TimeSpan LastReadTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Switches this node's primaries over to standbys before it stops. Does not wait for dead nodes.</summary>
    public async Task SwitchOverAll(TimeSpan timeout)
    {
        await LearnLatestPromotions().ConfigureAwait(false);
        if (context.StateCache.State is not { } state)
            return;
        var switchovers =
            from view in state.Views
            where
                view.Value.Primary.Node == context.Self
                && view.Value.InSync.Any(r => r.Node != context.Self && context.IsAlive(r.Node))
            select SwitchOver(view.Key, null, $"{context.Self} is stopping", null, timeout, CancellationToken.None);
        await Task.WhenAll(switchovers).ConfigureAwait(false);
    }

    public async Task<ServiceResult<OperationDone>> SwitchOver(
        PartitionId partition,
        NodeId? to,
        string reason,
        string? by,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        if (to is { } target && !context.IsKnown(target))
            return new RequestError(RefusalReason.UnknownNode, $"there is no node {target} in the formation");
        var (until, epoch) = (context.Clock.Now + timeout, EpochOf(partition));
        var successors = to is null ? Successors(partition) : [to];
        if (
            context.ApplicationIn(partition) is { IsEmpty: false } application
            && Standbys(partition, to) is [_, ..] standbys
        )
        {
            var ready = standbys.Where(node => application.WhyNoSwitchover(node) is null).ToArray();
            if (ready is [])
                return new RequestError(
                    RefusalReason.Conflict,
                    string.Join("; ", standbys.Select(application.WhyNoSwitchover))
                );
            successors =
            [
                .. ready
                    .OrderBy(node => !context.IsFit(node) || context.StateCache.State!.Maintenance.Contains(node))
                    .ThenBy(node => (uint)Array.IndexOf(successors, node))
                    .ThenBy(application.RankOf),
            ];
        }

        var result = await AskPrimary(partition, successors[0], reason, by, timeout, cancellation)
            .ConfigureAwait(false);
        // Only the primary knows whether a standby responds, so it may refuse the preferred one.
        foreach (var next in successors.Skip(1))
        {
            var left = until - context.Clock.Now;
            if (
                result.Refusal?.Reason != RefusalReason.Conflict
                || EpochOf(partition) != epoch
                || left <= TimeSpan.Zero
            )
                break;
            result = await AskPrimary(partition, next, reason, by, left, cancellation).ConfigureAwait(false);
        }

        return result;
    }

    /// <summary>Without a partition, it applies to all that wait for recovery, or else to partition 0.</summary>
    public async Task<ServiceResult<OperationDone>> ForceFailover(
        Operation.ForceFailover force,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var partitions = force.Partition is { } named ? [named] : WaitingForRecovery();
        if (partitions.Length <= 1)
            return await ForceFailover(partitions.FirstOrDefault(), force, timeout, cancellation).ConfigureAwait(false);

        var results = await Task.WhenAll(partitions.Select(p => ForceFailover(p, force, timeout, cancellation)))
            .ConfigureAwait(false);
        List<OperationDone> done = [];
        return Collect(results, done, partitions.Length, "partitions were failed over") is { } refusal
            ? refusal
            : Summarize(done);
    }

    public async Task<ServiceResult<OperationDone>> Bootstrap(
        string? by,
        TimeSpan timeout,
        CancellationToken cancellation
    ) =>
        await AskStandIn(new ForceBootstrap(by), timeout, cancellation).ConfigureAwait(false) switch
        {
            FailoverForced.Done done => RegisterClient.Done(done.State, message: "a new formation was bootstrapped"),
            FailoverForced.Refused refused => new RequestError(RefusalReason.Conflict, refused.Reason),
            _ => NoDecision(timeout),
        };

    public async Task<ServiceResult<OperationDone>> Rebalance(
        string? by,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        if (context.StateCache.State is not { } state)
            return new RequestError(RefusalReason.NoPrimary, "the formation's state is not known yet");
        var plan = Rebalancing.Plan(state, context.IsFit, context.Registrations());
        if (plan.Moves.IsEmpty)
            return RegisterClient.Done(
                state,
                message: $"the primaries are spread as evenly as the in-sync sets allow: {plan.Spread}"
            );

        var until = context.Clock.Now + timeout;
        List<OperationDone> done = [];
        foreach (var step in plan.Moves.Chunk((plan.Moves.Length + Rebalancing.Steps - 1) / Rebalancing.Steps))
        {
            var left = until - context.Clock.Now;
            ServiceResult<OperationDone>[] results =
                left <= TimeSpan.Zero
                    ? [new RequestError(RefusalReason.NoPrimary, $"timed out after {timeout.TotalSeconds:0.#} s")]
                    : await Task.WhenAll(step.Select(move => Move(move, by, left, cancellation))).ConfigureAwait(false);
            if (Collect(results, done, plan.Moves.Length, "primaries were moved") is { } refusal)
                return refusal;
        }

        return Summarize(done);
    }

    /// <summary>A switchover is acknowledged before its target knows of it, and the operator may stop that node next.</summary>
    private async Task LearnLatestPromotions()
    {
        if (
            context.StateCache.State is not { } known
            || !known.VoterConfiguration.IsMajority(context.IsAlive)
            || !known.Views.Values.Any(view => view.Primary.Node != context.Self && view.InSync.Any(IsLocal))
        )
            return;
        var reading = new RegisterClient(context).Propose(new Change.Confirm(), LastReadTimeout);
        await ((Task)reading).WaitAsync(LastReadTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (reading is { IsCompletedSuccessfully: true, Result.Outcome: ProposalOutcome.Done { State: { } latest } })
            context.StateCache.Learn(latest);

        bool IsLocal(ReplicaId replica) => replica.Node == context.Self;
    }

    private async Task<ServiceResult<OperationDone>> AskPrimary(
        PartitionId partition,
        NodeId? to,
        string reason,
        string? by,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var result = await router
            .Submit(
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
                    Node = to,
                },
                cancellation
            )
            .ConfigureAwait(false);
        return result switch
        {
            { Value: RequestOutcome.SwitchedOver done } => new OperationDone(
                context.StateCache.State?.Version ?? 0,
                done.Epoch,
                done.Primary,
                $"{done.Primary} is primary of partition {partition} in epoch {done.Epoch}"
            ),
            { Refusal: { } refusal } => refusal,
            _ => throw new InvalidOperationException($"unexpected response to a switchover: {result.Value}"),
        };
    }

    /// <summary>The healthy targets to try, in order. Null leaves the choice to the primary, which does not know the standbys' faults.</summary>
    private NodeId?[] Successors(PartitionId partition)
    {
        if (context.StateCache.State is not { } state)
            return [null];
        var others = Standbys(partition, named: null);
        var fit = others.Where(n => context.IsFit(n) && !state.Maintenance.Contains(n)).ToArray();
        var registrations = context.Registrations();
        if (fit is [] || !registrations.In(partition).Any())
            return [fit.Length > 0 && fit.Length < others.Length ? fit[0] : null];
        return
        [
            .. registrations
                .BestFirst(partition, fit, node => context.PeerStatuses.ClockOf(node)?.StartedAt ?? Instant.Zero)
                .OrderBy(node => context.LiveReport(node) is { IsStopping: true }),
        ];
    }

    /// <summary>The in-sync standbys, or only the named one.</summary>
    private NodeId[] Standbys(PartitionId partition, NodeId? named) =>
        context.StateCache.State?.ViewOf(partition) is { } view
            ? [.. view.InSync.Select(r => r.Node).Where(n => n != view.Primary.Node && n == (named ?? n))]
            : [];

    private Epoch? EpochOf(PartitionId partition) => context.StateCache.State?.ViewOf(partition)?.Epoch;

    private PartitionId[] WaitingForRecovery() =>
        [
            .. from view in context.StateCache.State?.Views ?? ImmutableSortedDictionary<PartitionId, View>.Empty
            let awaited = RecoveryWait.Awaited(view.Value, node =>
                context.IsAlive(node) ? context.PeerStatuses.Peers.GetValueOrDefault(node)?.Report?.Of(view.Key) : null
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
            FailoverForced.Done done => RegisterClient.Done(done.State, partition),
            FailoverForced.Refused refused => new RequestError(RefusalReason.Conflict, refused.Reason),
            FailoverForced.Healthy => await SwitchOver(
                    partition,
                    null,
                    OperatorChoices.FailoverReason,
                    force.By,
                    timeout,
                    cancellation
                )
                .ConfigureAwait(false),
        };
    }

    /// <returns>Null if it did not decide in time.</returns>
    private async Task<FailoverForced?> AskStandIn(object request, TimeSpan timeout, CancellationToken cancellation)
    {
        try
        {
            return await context.StandIn.Ask<FailoverForced>(request, timeout, cancellation).ConfigureAwait(false);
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

    /// <summary>Adds the successful results to <paramref name="done"/>.</summary>
    /// <returns>The first error, prefixed with the progress of the whole operation.</returns>
    private static RequestError? Collect(
        ServiceResult<OperationDone>[] results,
        List<OperationDone> done,
        int total,
        string what
    )
    {
        done.AddRange(results.Select(result => result.Value).OfType<OperationDone>());
        return results.Select(result => result.Refusal).OfType<RequestError>().FirstOrDefault() is { } refusal
            ? refusal with
            {
                Detail = $"{done.Count} of {total} {what}: {refusal.Detail}",
            }
            : null;
    }

    /// <summary>Lists the primary changes if there are few; otherwise counts them per node.</summary>
    private static OperationDone Summarize(List<OperationDone> done) =>
        done[^1] with
        {
            Message = string.Join(
                "; ",
                done.Count <= Rebalancing.Steps
                    ? done.Select(d => d.Message)
                    : done.CountBy(d => d.Primary.ToString()!)
                        .OrderBy(node => node.Key, StringComparer.Ordinal)
                        .Select(node =>
                            $"{node.Key} took over {node.Value} {(node.Value == 1 ? "partition" : "partitions")}"
                        )
            ),
        };

    /// <summary>Executes one move. Refuses if the epoch has changed since the plan was made.</summary>
    private async Task<ServiceResult<OperationDone>> Move(
        PrimaryMove move,
        string? by,
        TimeSpan timeout,
        CancellationToken cancellation
    ) =>
        EpochOf(move.Partition) == move.Epoch
            ? await SwitchOver(move.Partition, move.To, "an operator asked for a rebalance", by, timeout, cancellation)
                .ConfigureAwait(false)
            : new RequestError(
                RefusalReason.Conflict,
                $"the primary of partition {move.Partition} changed concurrently; retry"
            );
}
