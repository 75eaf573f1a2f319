using Akka.Actor;
using Failover.Core.Consensus;
using Failover.Node.Routing;

namespace Failover.Node.Api;

/// <summary>Proposes changes of the formation's state through this node's voter. Thread-safe.</summary>
internal sealed class RegisterClient(NodeContext context)
{
    /// <param name="message">For the operator, if the change is committed.</param>
    public async Task<ServiceResult<OperationDone>> Commit(Change change, string message, TimeSpan timeout) =>
        ResultOf(await Propose(change, timeout).ConfigureAwait(false), message);

    /// <returns>Null if the register did not respond.</returns>
    public async Task<ChangeEnded?> Propose(Change change, TimeSpan timeout)
    {
        try
        {
            return await context
                .Voter.Ask<ChangeEnded>(new ProposeChange(change, timeout), timeout + context.ReplicaTimeout)
                .ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    public ServiceResult<OperationDone> ResultOf(ChangeEnded? ended, string message) =>
        ended?.Outcome switch
        {
            null when new SlowDisks(context.PeerStatuses.Peers).Description is { } slow => new RequestError(
                RefusalReason.NoPrimary,
                $"the decision is not stored yet, and may still take effect: {slow}"
            ),
            null => new RequestError(RefusalReason.NoPrimary, "the register did not respond"),
            ProposalOutcome.Done done => Done(done.State, message: message),
            ProposalOutcome.Refused refused => new RequestError(RefusalReason.Conflict, refused.Reason),
            ProposalOutcome.Unknown unknown => new RequestError(RefusalReason.NoPrimary, unknown.Reason),
        };

    /// <param name="message">Null names the partition's primary.</param>
    public static OperationDone Done(FormationState? state, PartitionId partition = default, string? message = null)
    {
        var view = state?.ViewOf(partition);
        message ??= view is null
            ? "done"
            : $"{view.Primary.Node} is primary of partition {partition} in epoch {view.Epoch}";
        return new OperationDone(state?.Version ?? 0, view?.Epoch ?? default, view?.Primary.Node, message);
    }
}
