using Akka.Actor;
using Failover.Core.Application;
using Failover.Core.Consensus;
using Failover.Core.Memory;
using Failover.Core.Voting;
using Failover.Node.Feed;
using Failover.Node.Heartbeats;
using Failover.Node.Membership;
using Failover.Node.Replication;

namespace Failover.Node.Routing;

/// <summary>The parts of the running node that request handling and status reporting need.</summary>
/// <param name="Replica">The actor of a partition's replica on this node; null if the node holds no data.</param>
/// <param name="ReplicaTimeout">The timeout for a request to one specific replica.</param>
internal sealed record NodeContext(
    NodeId Self,
    ActorSystem System,
    MonotonicClock Clock,
    PeerDirectory Directory,
    SharedNodeStatus NodeStatus,
    PeerStatusTable PeerStatuses,
    LogPositions Positions,
    ChangeFeed Feed,
    FormationStateCache StateCache,
    IActorRef Voter,
    IActorRef Router,
    IActorRef StandIn,
    Func<PartitionId, IActorRef?> Replica,
    TimeSpan ReplicaTimeout
)
{
    public LocalRoutes Local { get; init; } = new();

    public NodeMemory Memory { get; init; } = new(MemoryBudget.OfProcess);

    /// <summary>Also holds temporary files.</summary>
    public string DataDirectory { get; init; } = Path.GetTempPath();

    /// <summary>The state on disk when this process started. It may not have been committed.</summary>
    public FormationState? Remembered { get; init; }

    /// <summary><c>failover.voters</c>, which applies only until the formation exists.</summary>
    public ImmutableArray<NodeId> ConfiguredVoters { get; init; } = [];

    public bool IsDurable { get; init; }

    /// <summary>Restarts this node as the only member of a formation that continues the given state.</summary>
    public required Action<FormationState> BeginRecovery { get; init; }

    /// <summary>Null if no backup is recorded. Negative if the clock of the node that recorded it was ahead.</summary>
    public TimeSpan? BackupAge =>
        StateCache.State?.LastBackup is { } at
            ? TimeSpan.FromMilliseconds(Clock.WallNow.UnixMilliseconds - at.UnixMilliseconds)
            : null;

    /// <summary>The node's last report; null unless it is alive.</summary>
    public NodeReport? LiveReport(NodeId node) =>
        PeerStatuses.Peers.GetValueOrDefault(node) is { Verdict: Core.Detection.Verdict.Alive } status
            ? status.Report
            : null;

    /// <summary>The operator's application follows partition 0.</summary>
    public ApplicationEvidence ApplicationIn(PartitionId partition) =>
        partition.Value == 0 && StateCache.State?.ViewOf(partition)?.Primary.Node is { } primary
            ? new(
                primary,
                PeerStatuses.Peers.Select(peer => peer.Key == primary ? peer.Value.Report : LiveReport(peer.Key))
            )
            : ApplicationEvidence.None;

    public RegistrationTable Registrations() =>
        new(PeerStatuses.Peers.Values.Select(peer => peer.Report), StateCache.Partitions ?? 1);
}

/// <summary>The latest committed formation state that this node knows. Any thread may read it.</summary>
internal sealed class FormationStateCache
{
    private readonly TaskCompletionSource<int> _partitions = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _learned = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private volatile int _count;
    private volatile FormationState? _state;

    public FormationState? State => _state;

    /// <summary>The formation's partition count, which never changes; null until it is known.</summary>
    public int? Partitions => _count > 0 ? _count : null;

    public Task StateKnown => _learned.Task;

    public Task<int> PartitionsKnown => _partitions.Task;

    /// <summary>Valid once the partition count is known.</summary>
    public FormationId Formation { get; private set; }

    /// <summary>Keeps the newer state.</summary>
    public void Learn(FormationState state)
    {
        lock (_gate)
        {
            if (state.Formation == _state?.Formation && state.Version < _state.Version)
                return;
            // First, so that a thread that sees the state can also route keys.
            LearnPartitions(state);
            _state = state;
        }

        _learned.TrySetResult();
    }

    public void LearnPartitions(FormationState state)
    {
        Formation = state.Formation;
        _count = state.Views.Count;
        _partitions.TrySetResult(_count);
    }
}
