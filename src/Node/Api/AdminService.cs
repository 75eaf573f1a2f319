using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Monitor.Policy;
using Failover.Node.Routing;

namespace Failover.Node.Api;

/// <summary>Executes operators' commands.</summary>
internal sealed class AdminService(NodeContext context, RouterClient router, bool hasSite) : IAdminService
{
    /// <summary>More frequent records would load the register, and hardly change the age.</summary>
    private static readonly TimeSpan MinBackupInterval = TimeSpan.FromSeconds(10);

    private readonly RegisterClient _register = new(context);
    private readonly PrimaryOperations _primaries = new(context, router);
    private readonly MemberOperations _members = new(context);
    private readonly ReinitOperation _reinit = new(context);
    private readonly RestoreOperation _restore = new(context, hasSite);

    public ServiceResult<MembersDocument> Members => MembersDocumentBuilder.Of(context);

    public ServiceResult<RecoveryPlan> Recovery => RecoveryPlan.Of(context);

    public Task<ServiceResult<OperationDone>> Operate(
        Operation operation,
        TimeSpan timeout,
        CancellationToken cancellation
    ) =>
        operation switch
        {
            Operation.Switchover m => _primaries.SwitchOver(
                m.Partition ?? new(0),
                m.To,
                OperatorChoices.SwitchoverReason,
                m.By,
                timeout,
                cancellation
            ),
            Operation.ForceFailover m => _primaries.ForceFailover(m, timeout, cancellation),
            Operation.Bootstrap => _primaries.Bootstrap(operation.By, timeout, cancellation),
            Operation.SetMaintenance m when !context.IsKnown(m.Node) => UnknownNode(m.Node),
            Operation.SetMaintenance m => _register.Commit(
                new Change.SetMaintenance(m.Node, m.Enabled) { By = m.By },
                m.Enabled ? $"{m.Node} is in maintenance" : $"{m.Node} is no longer in maintenance",
                timeout
            ),
            Operation.Reinit m when !context.IsKnown(m.Node) => UnknownNode(m.Node),
            Operation.Reinit m => _reinit.Run(m.Node, timeout, cancellation),
            Operation.Rebalance => _primaries.Rebalance(operation.By, timeout, cancellation),
            Operation.Restore m => _restore.Run(m.HighestVersion, m.By, timeout, cancellation),
            Operation.ChangeMembers m => _members.ChangeMembers(m, timeout),
            Operation.Recover m => _members.Recover(m, timeout),
            Operation.RecordBackup => RecordBackup(timeout),
            Operation.Upgrade => Upgrade(operation.By, timeout),
            Operation.SetVoter m when !context.IsKnown(m.Node) => UnknownNode(m.Node),
            Operation.SetVoter m => _members.ChangeVoters(m, timeout),
            Operation.SetPaused m => _register.Commit(
                new Change.SetPaused(m.Paused) { By = m.By },
                m.Paused ? "automatic failover is paused" : "automatic failover is resumed",
                timeout
            ),
        };

    /// <inheritdoc cref="PrimaryOperations.SwitchOverAll"/>
    public Task SwitchOverAll(TimeSpan timeout) => _primaries.SwitchOverAll(timeout);

    private async Task<ServiceResult<OperationDone>> RecordBackup(TimeSpan timeout)
    {
        const string recorded = "the backup is recorded";
        if (context.BackupAge?.Duration() < MinBackupInterval)
            return RegisterClient.Done(context.StateCache.State, message: recorded);
        return await _register.Commit(new Change.RecordBackup(), recorded, timeout).ConfigureAwait(false);
    }

    private async Task<ServiceResult<OperationDone>> Upgrade(string? by, TimeSpan timeout)
    {
        if (context.StateCache.State is not { } state)
            return new RequestError(RefusalReason.NoPrimary, "the formation's state is not known yet");
        if (state.Level >= ProtocolLevel.Newest)
            return RegisterClient.Done(state, message: $"the protocol level is already {state.Level}");
        var all = NodeSnapshotBuilder.CapabilitiesOf(context, state);
        if (all.Level <= state.Level)
            return new RequestError(
                RefusalReason.Conflict,
                $"these nodes run an older release or are unreachable: {string.Join(", ", all.Holding)}"
            );
        return await _register
            .Commit(
                new Change.RaiseLevel(all.Level) { VotersSince = state.VotersSince, By = by },
                $"the protocol level is {all.Level}: older releases can no longer join",
                timeout
            )
            .ConfigureAwait(false);
    }

    private static Task<ServiceResult<OperationDone>> UnknownNode(NodeId node) =>
        Task.FromResult<ServiceResult<OperationDone>>(
            new RequestError(RefusalReason.UnknownNode, $"there is no node {node} in the formation")
        );
}
