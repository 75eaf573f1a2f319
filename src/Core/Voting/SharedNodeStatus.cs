using System.Runtime.CompilerServices;
using Failover.Core.Application;
using Failover.Core.Detection;
using Failover.Core.Execution;
using Failover.Core.Leases;
using Failover.Core.Replication;

namespace Failover.Core.Voting;

/// <summary>A replica's role and position.</summary>
/// <param name="ActiveAt">When it was last active.</param>
internal sealed record ReplicaStatus(
    PartitionId Partition,
    ReplicaId Replica,
    ReplicaRole Role,
    Epoch Epoch,
    Position Last,
    long Commit,
    bool Released,
    string? Fault,
    Instant ActiveAt
)
{
    /// <inheritdoc cref="Replication.Replica.IsUnconfirmed"/>
    internal bool IsUnconfirmed { get; init; }

    internal UnavailabilityCause Unavailability { get; init; }

    internal LinkCheck LinkCheck { get; init; }

    /// <inheritdoc cref="ReplicaReport.Size"/>
    internal long Size { get; init; }

    /// <summary>When a primary counts as <see cref="UnavailabilityCause.Stalled"/> unless it commits; null if nothing is pending.</summary>
    internal Instant? StallsAt { get; init; }

    /// <param name="fault">The node's fault, reported unless the replica has its own.</param>
    internal ReplicaReport ToReport(Instant now, string? fault) =>
        new(Partition, Replica, Role, Epoch, Last, Commit, Released, IdleAt(now), Fault ?? fault)
        {
            IsUnconfirmed = IsUnconfirmed,
            Size = Size,
            Unavailability = now >= StallsAt ? UnavailabilityCause.Stalled : Unavailability,
        };

    internal TimeSpan IdleAt(Instant now) => now > ActiveAt ? now - ActiveAt : TimeSpan.Zero;
}

/// <summary>
/// State that a node's components share without messages. Each replica publishes its status; the voter reads it for its heartbeats and
/// publishes the leases. A hung replica shows as idle, and does not stop its node's heartbeats.
/// </summary>
/// <remarks>Each entry has one writer; any thread may read.</remarks>
internal sealed class SharedNodeStatus(int partitions)
{
    private readonly ReplicaStatus?[] _replicas = new ReplicaStatus?[partitions];
    private readonly PublishedLease[] _leases = [.. Enumerable.Range(0, partitions).Select(_ => new PublishedLease())];
    private long _siteHeldUntil = Instant.Never.SinceStart.Ticks;
    private long _latencyMargin;
    private long _logSyncTime;
    private volatile StrongBox<WallClock?> _wall = new();
    private volatile int _count = partitions;
    private volatile bool _limitsArePending;
    private volatile string[] _alarms = [];
    private volatile bool _signs;
    private volatile bool _hasCluster;
    private volatile bool _isStopping;
    private volatile bool _applicationHasStarted;
    private volatile NodeCounters? _counters;
    private volatile string? _health;
    private volatile string? _handler;
    private volatile string? _site;
    private volatile string? _application;
    private volatile IReadOnlyList<Outage>? _outages;
    private volatile ImmutableDictionary<NodeId, Slowness> _slowNodes = ImmutableDictionary<NodeId, Slowness>.Empty;

    /// <summary>The number of partition slots in use. Replicas beyond it are not reported.</summary>
    internal int Count
    {
        get => _count;
        set => _count = value;
    }

    public void Post(ReplicaStatus status) => Volatile.Write(ref _replicas[status.Partition.Value], status);

    internal void Remove(PartitionId partition) => Volatile.Write(ref _replicas[partition.Value], null);

    /// <inheritdoc cref="NodeReport.HasCluster"/>
    internal bool HasCluster
    {
        get => _hasCluster;
        set => _hasCluster = value;
    }

    /// <returns>Null if this node has no replica of the partition.</returns>
    public ReplicaStatus? Of(PartitionId partition) =>
        (uint)partition.Value < _count ? Volatile.Read(ref _replicas[partition.Value]) : null;

    /// <summary>The partitions that this node has a replica of.</summary>
    public IEnumerable<PartitionId> Partitions =>
        _replicas.Take(_count).Where(status => status is not null).Select(status => status!.Partition);

    public PublishedLease LeaseOf(PartitionId partition) => _leases[partition.Value];

    /// <summary>Until when this node's site may acknowledge writes; null if it may not. Unlimited without a second site.</summary>
    public Instant? SiteHeldUntil
    {
        get => Volatile.Read(ref _siteHeldUntil) is var ticks and >= 0 ? new Instant(TimeSpan.FromTicks(ticks)) : null;
        set => Volatile.Write(ref _siteHeldUntil, value?.SinceStart.Ticks ?? -1);
    }

    /// <summary>The time that a timeout adds for each round trip to the farthest live peer. Zero on a LAN.</summary>
    internal TimeSpan LatencyMargin
    {
        get => TimeSpan.FromTicks(Volatile.Read(ref _latencyMargin));
        set => Volatile.Write(ref _latencyMargin, value.Ticks);
    }

    /// <summary>How long a sync of this node's log takes. Every replica posts it, because they share the disk.</summary>
    internal TimeSpan LogSyncTime
    {
        get => TimeSpan.FromTicks(Volatile.Read(ref _logSyncTime));
        set => Volatile.Write(ref _logSyncTime, value.Ticks);
    }

    /// <summary>The newest state that the voter has learned. It may be ahead of a replica's view, or behind it.</summary>
    internal Consensus.FormationState? Register
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    internal LatencyMeters Latencies { get; } = new();

    /// <summary>The verdicts of this node's <see cref="SlowNodeDetector"/>.</summary>
    internal ImmutableDictionary<NodeId, Slowness> SlowNodes
    {
        get => _slowNodes;
        set => _slowNodes = value;
    }

    /// <summary>The result of <see cref="WallClockAgreement"/>; null until there is one.</summary>
    internal WallClock? Wall
    {
        get => _wall.Value;
        set
        {
            if (value != _wall.Value)
                _wall = new(value);
        }
    }

    /// <summary>The register does not yet record how long this node's application takes to stop, so it must not start.</summary>
    internal bool LimitsArePending
    {
        get => _limitsArePending;
        set => _limitsArePending = value;
    }

    /// <inheritdoc cref="NodeReport.Alarms"/>
    internal ImmutableArray<string> Alarms
    {
        get => ImmutableArray.Create(_alarms);
        set => _alarms = [.. value];
    }

    /// <summary>This node has a secret and signs its messages.</summary>
    public bool Signs
    {
        get => _signs;
        set => _signs = value;
    }

    /// <inheritdoc cref="NodeReport.IsStopping"/>
    public bool IsStopping
    {
        get => _isStopping;
        set => _isStopping = value;
    }

    /// <inheritdoc cref="NodeReport.Counters"/>
    public NodeCounters? Counters
    {
        get => _counters;
        set => _counters = value;
    }

    /// <summary>Why requests through this node fail; null until that is first known.</summary>
    internal IReadOnlyList<Outage>? Outages
    {
        get => _outages;
        set => _outages = value;
    }

    /// <inheritdoc cref="NodeReport.DataLimit"/>
    internal long DataLimit { get; init; }

    /// <inheritdoc cref="NodeReport.WasStopped"/>
    public bool WasStopped { get; init; }

    /// <summary>Why the application on this node is unhealthy; null if it is healthy or not checked.</summary>
    public string? Fault => _health ?? _handler ?? _site;

    /// <summary>Why this node's site settings keep it from being primary.</summary>
    internal string? SiteFault
    {
        get => _site;
        set => _site = value;
    }

    /// <summary>The failure that the application's health check reports.</summary>
    public string? HealthFault
    {
        set => _health = value;
    }

    /// <summary>The failure of the handler that applies the application's role.</summary>
    public string? HandlerFault
    {
        get => _handler;
        set => _handler = value;
    }

    /// <summary>The application's role: <c>primary</c>, <c>standby</c> or <c>changing</c>; null without a handler.</summary>
    public string? Application
    {
        get => _application;
        set => _application = value;
    }

    /// <inheritdoc cref="NodeReport.Application"/>
    internal ApplicationReport? ApplicationReport
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <inheritdoc cref="ApplicationReplication.IsLeftStopped"/>
    internal bool ApplicationIsLeftStopped
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The handler has had its first chance to start the application, as primary or as standby of a known primary.</summary>
    internal bool ApplicationHasStarted
    {
        get => _applicationHasStarted;
        set => _applicationHasStarted = value;
    }

    /// <summary>A partition's highest log position on this node or in its peers' reports; null if none is known.</summary>
    public Position? FurthestOf(PartitionId partition, IEnumerable<PeerStatus> peers)
    {
        Position? furthest = Of(partition)?.Last;
        foreach (var peer in peers)
        {
            if (peer.Report?.Of(partition)?.Last is { } heard && (furthest is null || heard > furthest))
                furthest = heard;
        }

        return furthest;
    }

    /// <summary>The replica reports for a heartbeat.</summary>
    public ImmutableArray<ReplicaReport> Report(Instant now)
    {
        var reports = ImmutableArray.CreateBuilder<ReplicaReport>(_count);
        for (var i = 0; i < _count; i++)
        {
            if (Volatile.Read(ref _replicas[i]) is { } status)
                reports.Add(status.ToReport(now, Fault));
        }

        return reports.DrainToImmutable();
    }
}
