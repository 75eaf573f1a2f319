using Failover.Core.Consensus;
using Failover.Core.Replication;

namespace Failover.Core.Voting;

/// <summary>
/// Finds out whose data links are broken when a primary has lost all its standbys while their heartbeats arrive. The primary's
/// heartbeats request a check, every node pings its peers on the data connections, and their heartbeats list those that reply.
/// </summary>
/// <remarks>Nothing is sent while no check is requested. Safety never depends on the result.</remarks>
/// <param name="livePeers">The reports of the other nodes that are alive.</param>
internal sealed class DataLinkWatch(NodeId self, SharedNodeStatus nodeStatus, Func<NodeReport[]> livePeers)
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LanTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a primary must have reached no node at all before it steps down for a standby that has restarted.</summary>
    private static readonly TimeSpan RestartTimeout = TimeSpan.FromSeconds(3);

    /// <summary>When the newest ping that each peer has replied to was sent.</summary>
    private readonly Dictionary<NodeId, Instant> _replies = [];

    /// <summary>The status that each replica's last result was for. A replica that hangs gets no second one.</summary>
    private readonly Dictionary<PartitionId, ReplicaStatus> _answered = [];
    private Instant? _startedAt;
    private Instant? _requestedUntil;
    private Instant? _nextProbe;

    /// <inheritdoc cref="NodeReport.RequestsLinkCheck"/>
    public bool RequestsCheck { get; private set; }

    /// <inheritdoc cref="NodeReport.WorkingLinks"/>
    public ImmutableArray<NodeId> Working { get; private set; } = [];

    private TimeSpan Timeout => LanTimeout + (nodeStatus.LatencyMargin * 2);

    public void OnHeartbeat(NodeReport report, Instant now)
    {
        if (report.RequestsLinkCheck)
            _requestedUntil = now + Timeout;
    }

    public void OnReply(NodeId peer, Instant sentAt)
    {
        if (_startedAt <= sentAt && sentAt > _replies.GetValueOrDefault(peer, _startedAt.Value - ProbeInterval))
            _replies[peer] = sentAt;
    }

    /// <summary>Call before each heartbeat.</summary>
    public void Review(FormationState? state, Instant now, ICollection<VoterEffect> effects)
    {
        if (_startedAt is not null)
            UpdateWorking(now);
        RequestsCheck = false;
        NodeReport[]? peers = null;
        for (var i = 0; i < nodeStatus.Count; i++)
        {
            if (state is not null && nodeStatus.Of(new PartitionId(i)) is { LinkCheck: not LinkCheck.None } status)
                Check(status, state, peers ??= livePeers(), now, effects);
        }

        if (RequestsCheck || now < _requestedUntil)
        {
            Probe(now, effects);
        }
        else if (_startedAt is not null)
        {
            (_startedAt, _nextProbe, Working) = (null, null, []);
            _replies.Clear();
        }
    }

    private static bool MayLead(NodeReport peer, PartitionId partition, FormationState state) =>
        !peer.IsStopping
        && !state.Maintenance.Contains(peer.Node)
        && peer.Of(partition) is { Role: ReplicaRole.Standby, IsUnconfirmed: false, Fault: null } replica
        && state.Views[partition].Contains(replica.Replica);

    private void UpdateWorking(Instant now)
    {
        ImmutableArray<NodeId> working = [.. _replies.Where(r => now - r.Value <= Timeout).Select(r => r.Key).Order()];
        if (!working.SequenceEqual(Working))
            Working = working;
    }

    private void Probe(Instant now, ICollection<VoterEffect> effects)
    {
        _startedAt ??= now;
        if (now < _nextProbe)
            return;
        _nextProbe = now + ProbeInterval;
        foreach (var peer in livePeers())
            effects.Add(new VoterEffect.ProbeDataLink(peer.Node, now));
    }

    private void Check(
        ReplicaStatus status,
        FormationState state,
        NodeReport[] peers,
        Instant now,
        ICollection<VoterEffect> effects
    )
    {
        var (isDecided, isolation) = Judge(status.Partition, state, peers, now);
        isolation ??= JudgeAfterRestart(status, state, peers, now);
        var isNew = isolation is not null || (isDecided && status.LinkCheck == LinkCheck.Awaited);
        if (!isNew || ReferenceEquals(_answered.GetValueOrDefault(status.Partition), status))
            return;
        _answered[status.Partition] = status;
        effects.Add(
            new VoterEffect.TellReplica(status.Partition, new ReplicaInput.LinksChecked(status.Epoch, isolation))
        );
    }

    /// <summary>This node is isolated if it reaches none of the other replicas, and a possible successor reaches one.</summary>
    private (bool IsDecided, string? Isolation) Judge(
        PartitionId partition,
        FormationState state,
        NodeReport[] peers,
        Instant now
    )
    {
        NodeReport[] successors = [.. peers.Where(peer => MayLead(peer, partition, state))];
        NodeId[] replicas = [.. peers.Where(peer => peer.Of(partition) is not null).Select(peer => peer.Node)];
        // With only one other replica, the remaining nodes show which end of that link is at fault.
        NodeId[] others = replicas.Length > 1 ? replicas : [.. peers.Select(peer => peer.Node)];
        if (state.Paused || successors is [] || others.Length < 2)
            return (true, null);

        RequestsCheck = true;
        if (others.Any(Working.Contains))
            return (true, null);
        var elapsed = now - (_startedAt ?? now);
        foreach (var successor in elapsed >= Timeout ? successors : [])
        {
            if (others.Intersect(successor.WorkingLinks).ToArray() is [var reached, ..])
                return (
                    true,
                    $"{self} gets no reply on its data connections to {string.Join(", ", others.Order())}, but {successor.Node} reaches {reached}"
                );
        }

        return (elapsed >= Timeout * 2, null);
    }

    /// <summary>
    /// Handshakes use the data connections, so an isolated primary gets no heartbeats from a standby that has restarted. It steps down if
    /// the Monitor reaches that standby. The Monitor compares the logs, and promotes this node again if the standby lacks a write.
    /// </summary>
    /// <remarks>Only a primary that has served does this, so it is not repeated. It must itself be eligible for that promotion.</remarks>
    private string? JudgeAfterRestart(ReplicaStatus status, FormationState state, NodeReport[] peers, Instant now)
    {
        if (
            status is not { Role: ReplicaRole.Primary, LinkCheck: LinkCheck.Repeated }
            || state.Paused
            || state.Maintenance.Contains(self)
            || nodeStatus.Fault is not null
            || Array.Find(peers, peer => peer.Monitoring) is not { } monitor
        )
            return null;

        RequestsCheck = true;
        var repliedAt = _replies.Count > 0 ? _replies.Values.Max() : _startedAt ?? now;
        if (now - repliedAt < RestartTimeout + (nodeStatus.LatencyMargin * 2))
            return null;
        foreach (var node in monitor.WorkingLinks.Except(state.Maintenance))
        {
            if (
                node != self
                && state.Views[status.Partition].On(node) is not null
                && Array.Find(peers, peer => peer.Node == node)?.Of(status.Partition) is null or { IsUnconfirmed: true }
            )
                return $"{self} gets no reply on any data connection, but {monitor.Node} reaches {node}";
        }

        return null;
    }
}
