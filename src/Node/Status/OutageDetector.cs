using Failover.Core.Consensus;
using Failover.Core.Voting;

namespace Failover.Node.Status;

/// <summary>Turns faults into outages once they have lasted longer than a failover takes.</summary>
/// <remarks>Reads no clock. One thread drives an instance.</remarks>
/// <param name="configuredPartitions">Used until the formation's state is known.</param>
internal sealed class OutageDetector(ReadProbes probes, int configuredPartitions)
{
    public static readonly TimeSpan StepEvery = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan MinGrace = TimeSpan.FromMilliseconds(900);

    /// <summary>With two steps, this stays within the 2 s in which an outage must show.</summary>
    private static readonly TimeSpan MaxGrace = TimeSpan.FromMilliseconds(1500);

    private readonly Dictionary<PartitionId, Fault> _faults = [];
    private Dictionary<PartitionId, NodeId> _primaries = [];
    private FormationState? _state;
    private Instant _steppedAt;

    /// <summary>Does not advance while this process is paused, because a read delayed by the pause says nothing about the primary.</summary>
    private Instant _now;

    /// <param name="ReportedSince">Null during the grace period.</param>
    private sealed record Fault(Diagnosis Diagnosis, Instant Since, WallTime? ReportedSince);

    /// <summary>The worst first. Null from start-up until all partitions are free of faults, or one has an outage.</summary>
    public IReadOnlyList<Outage>? Outages { get; private set; }

    /// <summary>Twice <see cref="StepEvery"/> while all is well, if an outage then still shows in time.</summary>
    public TimeSpan NextStepIn { get; private set; } = StepEvery;

    /// <param name="roundTrip">To the farthest live peer.</param>
    public void Step(PartitionDiagnostics evidence, TimeSpan roundTrip, Instant now, WallTime wallNow)
    {
        _now += (now - _steppedAt).AtMost(StepEvery * 2);
        _steppedAt = now;
        var views = evidence.State?.Views;
        probes.Step(Probed(evidence.State), _now);

        var grace = (MinGrace + (roundTrip * 4)).AtMost(MaxGrace).AtLeast(roundTrip * 2);
        var count = views?.Count ?? configuredPartitions;
        for (var i = 0; i < Math.Max(count, configuredPartitions); i++)
        {
            var partition = new PartitionId(i);
            if (i < count && Examine(evidence, partition, grace, wallNow) is { } fault)
                _faults[partition] = fault;
            else
                _faults.Remove(partition);
        }

        var outages = _faults.Count == 0 ? [] : Reported();
        if (Outages is not null || outages is not [] || (views is not null && _faults.Count == 0))
            Outages = outages;
        // Several partitions take turns, and already wait longer for their reads.
        var isCalm = Outages is [] && _faults.Count == 0 && count == 1 && grace + StepEvery <= MaxGrace;
        NextStepIn = isCalm && probes.HasAnswered(default) ? StepEvery * 2 : StepEvery;
    }

    private Outage[] Reported() =>
        [
            .. from fault in _faults
            where fault.Value.ReportedSince is not null
            orderby fault.Value.Diagnosis.Cause, fault.Key
            group fault by fault.Value.Diagnosis into same
            select new Outage(
                same.Key,
                [.. same.Select(f => f.Key)],
                same.MinBy(f => f.Value.Since).Value.ReportedSince!.Value
            ),
        ];

    private Dictionary<PartitionId, NodeId> Probed(FormationState? state)
    {
        if (!ReferenceEquals(state, _state))
            (_state, _primaries) = (state, state?.Views.ToDictionary(v => v.Key, v => v.Value.Primary.Node) ?? []);
        return _faults.Count == 0 ? _primaries : _primaries.Where(entry => IsProbed(entry.Key)).ToDictionary();
    }

    /// <summary>Reads would pile up at a primary that is known to hold them back.</summary>
    private bool IsProbed(PartitionId partition) =>
        _faults.GetValueOrDefault(partition)
            is not { ReportedSince: not null, Diagnosis: { BlocksReads: true, Cause: not OutageCause.NoReply } };

    private Fault? Examine(PartitionDiagnostics evidence, PartitionId partition, TimeSpan grace, WallTime wallNow)
    {
        var primary = evidence.State?.ViewOf(partition)?.Primary.Node;
        var unanswered = primary is null ? null : probes.UnansweredSince(partition, primary.Value);
        var diagnosis = evidence.Diagnose(partition);
        if (diagnosis is not { BlocksReads: true } && _now - unanswered >= grace)
            diagnosis = evidence.NoReply(primary!.Value);
        if (diagnosis is null)
            return null;

        var before = _faults.GetValueOrDefault(partition);
        // A reply is newer evidence than the last heartbeat, but says nothing about writes.
        if (diagnosis.BlocksReads && probes.HasAnswered(partition))
            return before is { Diagnosis.BlocksReads: false } ? before : null;
        // A full store fails over like any other: a worse fault gets its own grace period.
        if (before is { Diagnosis.BlocksReads: false } && diagnosis.BlocksReads)
        {
            if (!(_now - unanswered >= grace))
                return before;
            before = null;
        }

        var since = before?.Since ?? unanswered ?? _now;
        // A fault that blocks only writes is not a failover, so it gets no grace: the writes fail at once, or have already waited.
        var isDue = _now - since >= grace || !diagnosis.BlocksReads;
        var began = new WallTime(wallNow.UnixMilliseconds - (long)(_now - since).TotalMilliseconds);
        return new Fault(diagnosis, since, before?.ReportedSince ?? (isDue ? began : null));
    }
}
