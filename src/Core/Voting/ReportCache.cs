namespace Failover.Core.Voting;

/// <summary>
/// Builds the replica reports of a node's heartbeats. An unchanged report is the same object as before, and so is an unchanged
/// list, so that later stages skip idle partitions by comparing references.
/// </summary>
/// <param name="amend">Applied to each report of each heartbeat.</param>
internal sealed class ReportCache(
    SharedNodeStatus nodeStatus,
    TimeSpan hungAfter,
    Func<ReplicaReport, ReplicaReport> amend
)
{
    private readonly List<ReplicaReport> _next = [];
    private (ReplicaStatus Status, ReplicaReport Report)[] _built = [];
    private ImmutableArray<ReplicaReport> _last = [];
    private string? _fault;

    public ImmutableArray<ReplicaReport> At(Instant now)
    {
        var (count, fault) = (nodeStatus.Count, nodeStatus.Fault);
        if (_built.Length != count || _fault != fault)
            (_built, _fault) = (new (ReplicaStatus, ReplicaReport)[count], fault);

        _next.Clear();
        var isSame = true;
        for (var i = 0; i < count; i++)
        {
            if (nodeStatus.Of(new PartitionId(i)) is not { } status)
                continue;
            var report = amend(Build(status, now, ref _built[i]));
            if (_next.Count < _last.Length && _last[_next.Count] == report)
                report = _last[_next.Count];
            else
                isSame = false;
            _next.Add(report);
        }

        return isSame && _next.Count == _last.Length ? _last : _last = [.. _next];
    }

    private ReplicaReport Build(
        ReplicaStatus status,
        Instant now,
        ref (ReplicaStatus Status, ReplicaReport Report) built
    )
    {
        if (status.IdleAt(now) >= hungAfter)
            return status.ToReport(now, _fault);
        if (!ReferenceEquals(built.Status, status) || now >= status.StallsAt)
        {
            var report = status.ToReport(now, _fault) with { Idle = TimeSpan.Zero };
            built = (status, report == built.Report ? built.Report : report);
        }

        return built.Report;
    }
}
