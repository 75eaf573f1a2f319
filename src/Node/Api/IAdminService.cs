using Failover.Node.Routing;

namespace Failover.Node.Api;

/// <summary>The node's API for operators. Thread-safe.</summary>
internal interface IAdminService
{
    ServiceResult<MembersDocument> Members { get; }

    ServiceResult<RecoveryPlan> Recovery { get; }

    /// <summary>Executes an operator's command. Returns the resulting state, or why it was refused.</summary>
    Task<ServiceResult<OperationDone>> Operate(Operation operation, TimeSpan timeout, CancellationToken cancellation);
}
