using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Node.Routing;

namespace Failover.Node.Api;

/// <summary>Prepares the formation for an import: see <see cref="RestoredEpochs"/>.</summary>
internal sealed partial class NodeService
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(20);

    private Epoch ClockEpoch => RestoredEpochs.At(parts.Clock.WallNow);

    /// <returns>The floor that all partitions have reached.</returns>
    private async Task<ServiceResult<OperationDone>> Restore(
        long highestVersion,
        string? by,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var end = parts.Clock.Now + timeout;
        if (!await Until(known => known.Site is not null || Sites is null).ConfigureAwait(false))
            return new RequestError(RefusalReason.NoPrimary, "the formation has not started yet");
        var state = parts.StateCache.State!;
        if (state.Site is { IsActive: false } standby)
            return new RequestError(RefusalReason.StandbySite, $"site {standby.Active} is active")
            {
                Site = standby.Active,
            };

        var floor = ClockEpoch;
        // This formation's own versions may be slightly ahead of the clock.
        if (
            highestVersion >= floor.Value
            && !state.Views.Keys.Any(p => parts.Positions.Of(p)?.Version >= highestVersion)
        )
            return new RequestError(
                RefusalReason.Conflict,
                $"version {highestVersion} in the backup is {((highestVersion - floor.Value) / 1_000_000) + 1} s ahead of the clock of {Self}: correct the clock, or wait"
            );
        floor = new Epoch(Math.Max(floor.Value, highestVersion));
        var message = $"epochs and versions continue from {floor}";
        var raised = await Propose(new Change.RaiseEpochs(floor) { By = by }, message, timeout).ConfigureAwait(false);
        if (raised.Value is not { } done)
            return raised;
        if (!await Until(known => known.Views.Values.All(v => v.Epoch >= floor)).ConfigureAwait(false))
            return new RequestError(RefusalReason.NoPrimary, "not all partitions have started a new epoch");
        // A site's term begins up to two seconds ahead of the clock. Wait, so that the next restore's floor is higher.
        var ahead = TimeSpan.FromMicroseconds(
            parts.StateCache.State!.Views.Values.Max(v => v.Epoch).Value - ClockEpoch.Value
        );
        await Task.Delay(ahead.AtLeast(TimeSpan.Zero).AtMost(TimeSpan.FromSeconds(2)), cancellation)
            .ConfigureAwait(false);
        return done with { Epoch = floor };

        async Task<bool> Until(Func<FormationState, bool> holds)
        {
            while (parts.StateCache.State is not { } known || !holds(known))
            {
                if (parts.Clock.Now > end)
                    return false;
                await Task.Delay(PollEvery, cancellation).ConfigureAwait(false);
            }

            return true;
        }
    }
}
