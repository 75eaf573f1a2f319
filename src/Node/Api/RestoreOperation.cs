using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Node.Routing;

namespace Failover.Node.Api;

/// <summary>Prepares the formation for an import: see <see cref="RestoredEpochs"/>.</summary>
internal sealed class RestoreOperation(NodeContext context, bool hasSite)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly RegisterClient _register = new(context);

    private Epoch ClockEpoch => RestoredEpochs.At(context.Clock.WallNow);

    /// <returns>The floor that all partitions have reached.</returns>
    public async Task<ServiceResult<OperationDone>> Run(
        long highestVersion,
        string? by,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var end = context.Clock.Now + timeout;
        if (!await Until(known => known.Site is not null || !hasSite).ConfigureAwait(false))
            return new RequestError(RefusalReason.NoPrimary, "the formation has not started yet");
        var state = context.StateCache.State!;
        if (state.Site is { IsActive: false } standby)
            return new RequestError(RefusalReason.StandbySite, $"site {standby.Active} is active")
            {
                Site = standby.Active,
            };

        var floor = ClockEpoch;
        // This formation's own versions may be slightly ahead of the clock.
        if (
            highestVersion >= floor.Value
            && !state.Views.Keys.Any(p => context.Positions.Of(p)?.Version >= highestVersion)
        )
            return new RequestError(
                RefusalReason.Conflict,
                $"version {highestVersion} in the backup is {((highestVersion - floor.Value) / 1_000_000) + 1} s ahead of the clock of {context.Self}: correct the clock, or wait"
            );
        floor = new Epoch(Math.Max(floor.Value, highestVersion));
        var message = $"epochs and versions continue from {floor}";
        var raised = await _register
            .Commit(new Change.RaiseEpochs(floor) { By = by }, message, timeout)
            .ConfigureAwait(false);
        if (raised.Value is not { } done)
            return raised;
        if (!await Until(known => known.Views.Values.All(v => v.Epoch >= floor)).ConfigureAwait(false))
            return new RequestError(RefusalReason.NoPrimary, "not all partitions have started a new epoch");
        // A site's term begins up to two seconds ahead of the clock. Wait, so that the next restore's floor is higher.
        var ahead = TimeSpan.FromMicroseconds(
            context.StateCache.State!.Views.Values.Max(v => v.Epoch).Value - ClockEpoch.Value
        );
        await Task.Delay(ahead.AtLeast(TimeSpan.Zero).AtMost(TimeSpan.FromSeconds(2)), cancellation)
            .ConfigureAwait(false);
        return done with { Epoch = floor };

        async Task<bool> Until(Func<FormationState, bool> holds)
        {
            while (context.StateCache.State is not { } known || !holds(known))
            {
                if (context.Clock.Now > end)
                    return false;
                await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
            }

            return true;
        }
    }
}
