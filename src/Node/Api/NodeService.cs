using Akka.Actor;
using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Node.Feed;
using Failover.Node.Metrics;
using Failover.Node.Routing;

namespace Failover.Node.Api;

/// <summary>Executes client requests through the node's actors.</summary>
internal sealed partial class NodeService(NodeContext parts, NodeObserver observer) : INodeService
{
    private readonly TopologyCache _topology = new(parts);

    public NodeId Self => parts.Self;

    public Sites.SiteService? Sites { get; init; }

    public ReplicaSources Sources { get; } = new(parts);

    public NodeSnapshot Current => NodeSnapshotBuilder.Of(parts);

    public string Reached => parts.Positions.Mark(parts.Board.Count);

    public string? ReachedIn(PartitionId partition) =>
        parts.Board.Count > LogPositions.MaxInOneMark && HasJoined
            ? parts.Positions.Mark(partition, parts.Board.Count)
            : null;

    public Topology? Topology => _topology.Current;

    public required IsolationDetector Isolation { private get; init; }

    public bool HasMajority => Isolation.HasMajority;

    public bool IsIsolated => Isolation.IsIsolated;

    public void Tell(Core.Voting.NodeCounters counters) => parts.Board.Counters = counters;

    public IDisposable Observe(Action<NodeEvent> subscriber) => observer.Subscribe(subscriber);

    public async Task<ServiceResult<int>> CountPartitions(TimeSpan timeout, CancellationToken cancellation)
    {
        try
        {
            return await parts.StateCache.PartitionsKnown.WaitAsync(timeout, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return new RequestError(
                RefusalReason.NoPrimary,
                $"{Self} has not joined a formation yet: is a majority of the voters running?"
            );
        }
    }

    public async Task<ServiceResult<Watcher>> Watch(KeyFilter filter, TimeSpan timeout, CancellationToken cancellation)
    {
        var (partitions, refusal) = await CountPartitions(timeout, cancellation).ConfigureAwait(false);
        if (refusal is not null)
            return refusal;
        return new Watcher(Sources, parts.Feed.Time, filter, parts.StateCache.Formation, partitions);
    }

    private int Partitions =>
        parts.StateCache.Partitions ?? throw new InvalidOperationException("The partition count is unknown.");

    /// <summary>Holds a request until its key can be routed.</summary>
    /// <returns>The remaining timeout.</returns>
    private async ValueTask<ServiceResult<TimeSpan>> UntilRoutable(TimeSpan timeout, CancellationToken cancellation)
    {
        if (parts.StateCache.Partitions is not null)
            return timeout;
        var end = parts.Clock.Now + timeout;
        var counted = await CountPartitions(timeout, cancellation).ConfigureAwait(false);
        return counted.Refusal is { } refusal ? refusal : (end - parts.Clock.Now).AtLeast(TimeSpan.Zero);
    }

    private bool IsKnown(NodeId node) =>
        parts.Directory.Find(node) is not null || parts.StateCache.State?.Voters.Contains(node) == true;

    /// <summary>Whether the failure detector considers the node alive.</summary>
    private bool IsAlive(NodeId node) =>
        parts.PeerStatuses.Peers.GetValueOrDefault(node) is { Verdict: Core.Detection.Verdict.Alive };

    /// <summary>Whether the node is a good choice for a primary: alive, not slow, and without faults.</summary>
    private bool IsFit(NodeId node) =>
        IsAlive(node)
        && parts.PeerStatuses.Peers.GetValueOrDefault(node) is { Report: { } report, Slowness: not { IsOutlier: true } }
        && report.Replicas.All(r => r.Fault is null);

    private async Task<ServiceResult<RequestOutcome>> Submit(Submission submission, CancellationToken cancellation)
    {
        submission.Trace = RequestTrace.Begin();
        parts.Router.Tell(submission, ActorRefs.NoSender);
        var answer = await (
            cancellation.CanBeCanceled ? submission.Answer.WaitAsync(cancellation) : submission.Answer
        ).ConfigureAwait(false);
        return Translate(answer, submission.Partition);
    }

    private ServiceResult<RequestOutcome> Translate(RoutingResult answer, PartitionId partition)
    {
        return answer switch
        {
            RoutingResult.Outcome { Value: RequestOutcome.Refused refused } => new RequestError(
                ReasonFor(refused.Kind),
                refused.Reason
            )
            {
                Site = parts.StateCache.State?.Site?.Active,
            },
            RoutingResult.Outcome done => done.Value,
            RoutingResult.Map map => new RequestOutcome.ReadMany(map.Join()),
            RoutingResult.TimedOut late => new RequestError(
                RefusalReason.NoPrimary,
                LostData.Of(parts, partition) ?? late.Why
            ),
            _ => throw new System.Diagnostics.UnreachableException($"Unhandled answer: {answer}"),
        };
    }

    private static RefusalReason ReasonFor(RefusalKind kind) =>
        kind switch
        {
            RefusalKind.Overloaded => RefusalReason.Overloaded,
            RefusalKind.StandbySite => RefusalReason.StandbySite,
            RefusalKind.Full => RefusalReason.Full,
            RefusalKind.NotEnoughReplicas => RefusalReason.NotEnoughReplicas,
            _ => RefusalReason.Conflict,
        };
}
