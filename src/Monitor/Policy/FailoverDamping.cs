using System.Globalization;
using Failover.Core.Consensus;

namespace Failover.Monitor.Policy;

/// <summary>Delays failovers of a partition whose primaries fail as soon as they are promoted, and reports flapping.</summary>
internal sealed class FailoverDamping(PolicyContext context)
{
    /// <summary>Enough for several latency reports. The verdict on a node lags behind its recovery by up to two of them.</summary>
    private static readonly TimeSpan MeasuredAfter = TimeSpan.FromSeconds(1.5);

    private readonly PolicyOptions _options = context.Options;
    private readonly Dictionary<PartitionId, History> _histories = [];

    /// <summary>Since when the primary of this epoch has been down without interruption.</summary>
    private readonly Dictionary<PartitionId, (Epoch Epoch, Instant At)> _downSince = [];

    /// <summary>When each partition's primary last changed, if this instance observed that.</summary>
    private readonly Dictionary<PartitionId, Instant> _promotedAt = [];

    /// <summary>The partitions whose alarm is active.</summary>
    private readonly HashSet<PartitionId> _flapping = [];

    /// <summary>The same failovers, tracked with two back-offs: one for failed primaries and one for unhealthy ones.</summary>
    private sealed record History(RecentFailovers Failovers, RecentFailovers Moves);

    /// <param name="before">Null if this is the first state, whose failovers happened before this instance started.</param>
    public void OnState(FormationState? before, FormationState state, WallTime? wallNow, Instant now)
    {
        foreach (
            var failovers in state
                .History.Where(e => e is { Kind: DecisionKind.Failover, Partition: not null })
                .GroupBy(e => e.Partition.GetValueOrDefault())
        )
        {
            foreach (var entry in failovers)
            {
                var hasJustHappened = before is not null && entry.Epoch == failovers.Last().Epoch;
                Add(failovers.Key, entry.Epoch, hasJustHappened ? now : InstantOf(entry.At, wallNow, now));
            }
        }

        if (before is null)
            return;
        AddFolded(before, state, now);
        foreach (var (partition, previous) in before.Views)
        {
            if (state.ViewOf(partition)?.Primary.Node != previous.Primary.Node)
                _promotedAt[partition] = now;
        }
    }

    public void OnPrimary(PartitionId partition, Epoch epoch, bool isDown, Instant now)
    {
        if (!isDown)
            _downSince.Remove(partition);
        else if (!_downSince.TryGetValue(partition, out var since) || since.Epoch != epoch)
            _downSince[partition] = (epoch, now);
    }

    /// <summary>Whether a primary that is down may be replaced now.</summary>
    public bool MayFailOver(PartitionId partition, View view, Instant now)
    {
        if (DelayedUntil(partition, view) is not { } until || now >= until)
            return true;
        context.WakeAt(until);
        return false;
    }

    /// <summary>Until when an unhealthy primary keeps the role that a failover gave it; null if no failover did.</summary>
    public Instant? StaysUntil(PartitionId partition, View view) =>
        HistoryOf(partition).Moves is { At: { } at } recent && recent.Newest == view.Epoch ? at + recent.BackOff : null;

    /// <summary>Until when a slow verdict on the primary may describe the time before its promotion.</summary>
    public Instant? UnmeasuredUntil(PartitionId partition) =>
        _promotedAt.TryGetValue(partition, out var at) ? at + MeasuredAfter : null;

    /// <summary>Why a failover was delayed, for the history; null if it was not.</summary>
    public string? WhyDelayed(PartitionId partition, View view) =>
        DelayedUntil(partition, view) is not null
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"{view.Primary.Node} failed within {_options.BackOffMin.TotalSeconds:0.###} s of its promotion: this failover was delayed until {HistoryOf(partition).Failovers.BackOff.TotalSeconds:0.###} s after the previous one"
            )
            : null;

    /// <summary>Raises an alarm when a partition begins to fail over too often. Stand-ins do not, or each would raise it.</summary>
    public void RaiseFlapping(Instant now, ICollection<PolicyEffect> effects)
    {
        if (_options.PolicyRole != PolicyRole.Monitor)
            return;
        List<(PartitionId, int)> raised = [];
        foreach (var (partition, histories) in _histories)
        {
            var count = histories.Failovers.CountAt(now);
            if (count <= FailoverAlarms.Tolerated)
                _flapping.Remove(partition);
            else if (_flapping.Add(partition))
                raised.Add((partition, count));
        }

        foreach (var sentence in FailoverAlarms.Sentences(raised))
            effects.Add(new PolicyEffect.Alarm(sentence));
    }

    /// <summary>
    /// Converts the wall time of a decision that this instance did not observe. Clocks that disagree add or skip at most one
    /// back-off, because a time in the future is ignored.
    /// </summary>
    private static Instant? InstantOf(WallTime at, WallTime? wallNow, Instant now) =>
        wallNow is { } wall && at.UnixMilliseconds <= wall.UnixMilliseconds
            ? now - TimeSpan.FromMilliseconds(wall.UnixMilliseconds - at.UnixMilliseconds)
            : null;

    /// <summary>Finds failovers that were folded into a count in the history, by comparing the views.</summary>
    private void AddFolded(FormationState before, FormationState state, Instant now)
    {
        var counted = state
            .History.Where(e => e.Kind == DecisionKind.Failover && e.Others > 0)
            .Where(e => !before.History.Any(known => known.Version == e.Version && known.Others == e.Others))
            .Select(e => (e.From, e.To))
            .ToHashSet();
        if (counted.Count == 0)
            return;
        foreach (var (partition, previous) in before.Views)
        {
            if (
                state.ViewOf(partition) is { } view
                && view.Epoch > previous.Epoch
                && counted.Contains((previous.Primary.Node, view.Primary.Node))
            )
                Add(partition, view.Epoch, now);
        }
    }

    private void Add(PartitionId partition, Epoch epoch, Instant? at)
    {
        var (failovers, moves) = HistoryOf(partition);
        if (epoch <= failovers.Newest)
            return;
        failovers.Add(epoch, at, FailedAtOnce(partition, failovers));
        moves.Add(epoch, at);
    }

    /// <summary>Whether the primary that the last failover promoted failed at once; null if this instance did not observe it.</summary>
    private bool? FailedAtOnce(PartitionId partition, RecentFailovers recent) =>
        recent.At is { } promoted && _downSince.TryGetValue(partition, out var down) && down.Epoch == recent.Newest
            ? down.At - promoted < _options.BackOffMin
            : null;

    /// <returns>Null unless a failover promoted the primary, and it failed at once.</returns>
    private Instant? DelayedUntil(PartitionId partition, View view) =>
        HistoryOf(partition).Failovers is var recent
        && recent.Newest == view.Epoch
        && FailedAtOnce(partition, recent) == true
            ? recent.At + recent.BackOff
            : null;

    private History HistoryOf(PartitionId partition)
    {
        if (!_histories.TryGetValue(partition, out var histories))
            _histories[partition] = histories = new History(
                new RecentFailovers(_options.BackOffMin, _options.BackOffMax),
                new RecentFailovers(_options.HealthBackOff, _options.BackOffMax)
            );
        return histories;
    }
}
