using Failover.Monitor.Policy;
using Failover.Node.Routing;

namespace Failover.Node.Api;

/// <summary>Spreads the primaries evenly.</summary>
internal sealed partial class NodeService
{
    /// <summary>A rebalance takes at most this many steps, so only some of the partitions are paused at a time.</summary>
    private const int RebalanceSteps = 8;

    private async Task<ServiceResult<OperationDone>> Rebalance(
        string? by,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        if (parts.StateCache.State is not { } state)
            return new RequestError(RefusalReason.NoPrimary, "the formation's state is not known yet");
        var plan = Rebalancing.Plan(state, IsFit, partition => parts.HasLease(partition, state.Views.Count));
        if (plan.Moves.IsEmpty)
            return DoneWith(state, new PartitionId(0)) with
            {
                Message = $"the primaries are spread as evenly as the in-sync sets allow: {plan.Spread}",
            };

        var until = parts.Clock.Now + timeout;
        List<OperationDone> done = [];
        foreach (var step in plan.Moves.Chunk((plan.Moves.Length + RebalanceSteps - 1) / RebalanceSteps))
        {
            var left = until - parts.Clock.Now;
            ServiceResult<OperationDone>[] answers =
                left <= TimeSpan.Zero
                    ? [new RequestError(RefusalReason.NoPrimary, $"timed out after {timeout.TotalSeconds:0.#} s")]
                    : await Task.WhenAll(step.Select(move => Carry(move, by, left, cancellation)))
                        .ConfigureAwait(false);
            if (Collect(answers, done, plan.Moves.Length, "primaries were moved") is { } refusal)
                return refusal;
        }

        return Summarize(done);
    }

    /// <summary>Adds the successful results to <paramref name="done"/>.</summary>
    /// <returns>The first error, prefixed with the progress of the whole operation.</returns>
    private static RequestError? Collect(
        ServiceResult<OperationDone>[] answers,
        List<OperationDone> done,
        int total,
        string what
    )
    {
        done.AddRange(answers.Select(answer => answer.Value).OfType<OperationDone>());
        return answers.Select(answer => answer.Refusal).OfType<RequestError>().FirstOrDefault() is { } refusal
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
                done.Count <= RebalanceSteps
                    ? done.Select(d => d.Message)
                    : done.CountBy(d => d.Primary.ToString()!)
                        .OrderBy(node => node.Key, StringComparer.Ordinal)
                        .Select(node =>
                            $"{node.Key} took over {node.Value} {(node.Value == 1 ? "partition" : "partitions")}"
                        )
            ),
        };

    /// <summary>Executes one move. Refuses if the epoch has changed since the plan was made.</summary>
    private async Task<ServiceResult<OperationDone>> Carry(
        PrimaryMove move,
        string? by,
        TimeSpan timeout,
        CancellationToken cancellation
    ) =>
        parts.StateCache.State?.ViewOf(move.Partition)?.Epoch == move.Epoch
            ? await SwitchOver(move.Partition, move.To, "an operator asked for a rebalance", by, timeout, cancellation)
                .ConfigureAwait(false)
            : new RequestError(
                RefusalReason.Conflict,
                $"the primary of partition {move.Partition} changed concurrently; retry"
            );
}
