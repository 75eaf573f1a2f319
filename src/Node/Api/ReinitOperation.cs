using Akka.Actor;
using Failover.Core.Application;
using Failover.Node.Routing;

namespace Failover.Node.Api;

/// <summary>Makes a standby's handler replace the application's data with a copy from the primary.</summary>
internal sealed class ReinitOperation(NodeContext context)
{
    /// <remarks>This evidence may be stale. The node itself copies only from a serving primary that leads the eligible set.</remarks>
    /// <returns>Null if the node's data may be replaced.</returns>
    public static string? WhyNot(NodeId node, NodeId primary, ApplicationEvidence application) =>
        application.Set?.Nodes is [var last] && last == node && node != primary ? $"{node} is the last eligible node"
        : node == primary ? $"{node} is the primary"
        : application.ReportOf(node) is null ? $"{node} is unreachable, or has no handler that reports"
        : application.ReportOf(primary) is { Serves: false }
            ? $"the application on {primary} does not serve, so it cannot be copied"
        : null;

    public async Task<ServiceResult<OperationDone>> Run(NodeId node, TimeSpan timeout, CancellationToken cancellation)
    {
        if (context.StateCache.State is not { } state || state.ViewOf(default)?.Primary.Node is not { } primary)
            return new RequestError(RefusalReason.NoPrimary, "the formation's state is not known yet");
        if (WhyNot(node, primary, context.ApplicationIn(default)) is { } refusal)
            return new RequestError(RefusalReason.Conflict, refusal);
        var unconfirmed = new RequestError(
            RefusalReason.Unreachable,
            $"{node} did not confirm; its log shows whether it copies"
        );
        if (context.Directory.Actor(node, ActorNames.Application) is not { } actor)
            return unconfirmed;
        try
        {
            await actor.Ask<Reinit>(new Reinit(primary), timeout, cancellation).ConfigureAwait(false);
            return RegisterClient.Done(
                state,
                message: $"{node} is replacing its application's data with a copy from {primary}"
            );
        }
        catch (AskTimeoutException)
        {
            return unconfirmed;
        }
    }
}
