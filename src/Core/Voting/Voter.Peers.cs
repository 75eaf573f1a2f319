using System.Diagnostics.CodeAnalysis;
using Failover.Core.Consensus;
using Failover.Core.Detection;

namespace Failover.Core.Voting;

/// <summary>A voter's latest status of another node.</summary>
/// <param name="LastHeartbeat">On this node's clock.</param>
internal sealed record PeerStatus(
    NodeReport? Report,
    Instant? LastHeartbeat,
    double Phi,
    ProbeState Probe,
    Verdict Verdict
)
{
    /// <summary>The median of the last heartbeat round trips; null until one is measured.</summary>
    internal TimeSpan? RoundTrip { get; init; }

    /// <summary>Null unless the node is slow.</summary>
    internal Slowness? Slowness { get; init; }

    /// <summary>From its last heartbeat; null if there was none.</summary>
    internal Routing.ClockSample? Clock { get; init; }
}

/// <summary>Tracks which nodes are alive, and notifies observers.</summary>
internal sealed partial class Voter
{
    /// <summary>How often observers get the status of every node. Changes are reported at once.</summary>
    private static readonly TimeSpan TellEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>Added to that while all nodes are alive and idle, because each round wakes the thread pool.</summary>
    private static readonly TimeSpan IdleTellDelay = TimeSpan.FromMilliseconds(750);

    private readonly Dictionary<NodeId, Peer> _peers = [];
    private readonly Peer _itself;
    private Instant _tellAllAt;

    /// <summary>After a peer fails, the policies get every change of this node's log positions until this time.</summary>
    private Instant _tellsPositionsUntil;

    private sealed class Peer(NodeId node, DetectionOptions options)
    {
        public PeerHealth Health { get; } = new(node, options);

        /// <summary>The admitted process; null until there is one.</summary>
        public Incarnation? Incarnation { get; set; }

        public NodeReport? Report { get; set; }

        /// <summary>Its latest lease claims, and what they were derived from.</summary>
        public (ImmutableArray<ReplicaReport> Replicas, TimeSpan HungAfter, LeaseClaim[] All) Claims { get; set; }

        /// <summary>When its newest heartbeat was sent, on its own clock, and when that arrived.</summary>
        public Routing.ClockSample? ClockSample { get; set; }

        /// <summary>The time between the sending of its last two heartbeats.</summary>
        public TimeSpan? HeartbeatGap { get; set; }

        /// <summary>The connection of its last heartbeat.</summary>
        public object? Link { get; set; }

        /// <summary>When one of its heartbeats last got a reply.</summary>
        public Instant? AnsweredAt { get; set; }

        public ClockCheck Clock { get; set; } = new();

        /// <summary>The last observation sent to observers.</summary>
        public VoterEffect.Observed? Told { get; set; }

        public Verdict ToldVerdict => Told?.Assessment.Verdict ?? Verdict.Unknown;
    }

    /// <summary>The current status of all nodes, including this one, for monitoring.</summary>
    public ImmutableDictionary<NodeId, PeerStatus> PeerStatuses(Instant now) =>
        CopyStatuses(now).ToImmutableDictionary();

    /// <summary>The same in a collection that is cheaper to build, for the snapshot after each heartbeat.</summary>
    internal Dictionary<NodeId, PeerStatus> CopyStatuses(Instant now)
    {
        var peerStatuses = new Dictionary<NodeId, PeerStatus>(_peers.Count + 1);
        foreach (var node in _peers.Keys)
            peerStatuses[node] = StatusOf(node, now)!;
        peerStatuses[_options.Self] = new PeerStatus(_itself.Report, now, 0, ProbeState.Connected, Verdict.Alive)
        {
            Slowness = SlownessOf(_options.Self),
        };
        return peerStatuses;
    }

    public PeerStatus? StatusOf(NodeId node, Instant now) =>
        _peers.TryGetValue(node, out var peer)
            ? new PeerStatus(
                peer.Report,
                peer.Health.LastHeartbeat,
                peer.Health.Phi(now),
                peer.Health.Probe,
                peer.Health.VerdictAt(now)
            )
            {
                RoundTrip = peer.Health.RoundTrips.Median,
                Clock = peer.ClockSample,
                Slowness = SlownessOf(node),
            }
            : null;

    /// <summary>The current observation of every node, including this one, for a new observer.</summary>
    public IEnumerable<VoterEffect.Observed> Everybody(Instant now) =>
        _peers
            .Values.Select(peer => Observation(peer, peer.Health.Assess(now)))
            .Append(Observation(_itself, new Assessment(Verdict.Alive, [], now)));

    private VoterEffect.Observed Observation(Peer peer, Assessment assessment) =>
        new(peer.Health.Node, peer.Report, assessment) { Slowness = SlownessOf(peer.Health.Node) };

    private Slowness? SlownessOf(NodeId node) => _board.SlowNodes.GetValueOrDefault(node);

    private NodeReport[] LivePeerReports() =>
        [
            .. _peers
                .Values.Where(peer => peer.ToldVerdict == Verdict.Alive)
                .Select(peer => peer.Report)
                .OfType<NodeReport>(),
        ];

    /// <inheritdoc cref="LatencyReport.AddedDelay"/>
    private TimeSpan? AddedDelay() =>
        _peers.Values.Where(peer => peer.ToldVerdict == Verdict.Alive).Min(peer => peer.Health.RoundTrips.Added);

    private Peer PeerOf(NodeId node) =>
        _peers.TryGetValue(node, out var peer) ? peer : _peers[node] = new Peer(node, _options.Detection);

    private void OnHeartbeat(Heartbeat heartbeat, object link)
    {
        if (!TryHear(heartbeat, out var peer))
            return;
        peer.Link = link;
        ShowToAcceptor(peer, heartbeat.Report, heartbeat.Terms, heartbeat.SentAt);
        Echo(peer, heartbeat, link);
        _dataLinks.OnHeartbeat(heartbeat.Report, _now);
        if (heartbeat.Latency is { } latency)
            _latency.Detector.Observe(peer.Health.Node, latency, _now);
        Judge(peer);
        // This replaces the timer, so all periodic work has to run.
        if (ClaimsOf(peer, heartbeat.Report) is not [] && _schedule.OnClaim(_now))
            OnDeadline();
    }

    /// <returns>False if the heartbeat is ignored: it is late, a duplicate, or from an unadmitted process or another formation.</returns>
    private bool TryHear(Heartbeat heartbeat, [NotNullWhen(true)] out Peer? peer)
    {
        var report = heartbeat.Report;
        if (!_peers.TryGetValue(report.Node, out peer))
            return false;
        var isOurs =
            peer.Incarnation == report.Incarnation
            && !(report.Formation is { } other && other != _formation && _formation is not null);
        if (!isOurs && !Mutant.HearAnyone)
            return false;
        var isNewRun = peer.Health.Incarnation != report.Incarnation;
        if (!isNewRun && heartbeat.SentAt <= peer.ClockSample?.Theirs)
            return false;
        if (report.Timing is { } timing)
            peer.Health.Expect(timing.Interval, timing.Misses);
        if (!peer.Health.Heartbeat(report.Incarnation, _now))
            return false;
        if (!isNewRun && report.Settings.IsEmpty && peer.Report is { Settings.IsEmpty: false } earlier)
            report = report with { Settings = earlier.Settings };
        peer.HeartbeatGap = isNewRun ? null : heartbeat.SentAt - peer.ClockSample?.Theirs;
        (peer.Report, peer.ClockSample) = (report, new(report.Incarnation, heartbeat.SentAt, _now));
        if (report.Version > (_state?.Version ?? 0))
            AskForState(report.Node);
        return true;
    }

    private void OnLinkChanged(VoterInput.LinkChanged changed)
    {
        var peer = PeerOf(changed.Node);
        var isNew = peer.Health.Probe != changed.State;
        peer.Health.ProbeChanged(changed.State, _now);
        if (changed.State != ProbeState.Connected)
            ForgetGrants(changed.Node);
        if (changed.State == ProbeState.Refused && isNew)
        {
            StepAcceptor(new AcceptorInput.ProcessGone(changed.Node, changed.Incarnation));
            TellThatGone(changed.Node);
        }

        Judge(peer);
    }

    /// <summary>Peers are assessed at each heartbeat, so an idle node would suspect one later than a busy node.</summary>
    private bool IsVerdictImminent()
    {
        var latest = _now + _schedule.MaxGap;
        foreach (var peer in _peers.Values)
        {
            if (peer.Health.VerdictAt(latest) != peer.ToldVerdict)
                return true;
        }

        return false;
    }

    private bool IsQuiet()
    {
        foreach (var peer in _peers.Values)
        {
            if (peer.ToldVerdict != Verdict.Alive || peer.Report?.Replicas != peer.Told?.Report?.Replicas)
                return false;
        }

        return _schedule.IsIdle(_now);
    }

    private void JudgeAll()
    {
        var tellsAll = _now >= _tellAllAt && (_now >= _tellAllAt + IdleTellDelay || !IsQuiet());
        if (tellsAll)
            _tellAllAt = _now + TellEvery;
        foreach (var peer in _peers.Values)
        {
            Judge(peer);
            if (tellsAll && peer.Told is not null)
                Tell(peer, peer.Health.Assess(_now));
        }

        if (tellsAll)
            Tell(_itself, new Assessment(Verdict.Alive, [], _now));
    }

    private void Judge(NodeId node, Action<PeerHealth> evidence)
    {
        if (!_peers.TryGetValue(node, out var peer))
            return;
        evidence(peer.Health);
        Judge(peer);
    }

    /// <param name="always">Observers are told even if neither the verdict nor the report has changed.</param>
    private void Judge(Peer peer, bool always = false)
    {
        var verdict = peer.Health.VerdictAt(_now);
        if (verdict == peer.ToldVerdict)
        {
            if (always)
                Tell(peer, peer.Health.Assess(_now));
            else if (verdict != Verdict.Unknown)
                NotifyIfChanged(peer, peer.Health.Assess(_now));
            return;
        }

        var assessment = peer.Health.Assess(_now);
        // Do not announce a dead peer again just because its new process has sent no heartbeat yet.
        var isNew =
            peer.ToldVerdict == Verdict.Unknown
                ? assessment.IsDown
                : !(peer.ToldVerdict == Verdict.Dead && assessment.IsDown);
        if (assessment.IsDown)
            TellOfTheOthers(peer);
        Tell(peer, assessment);
        // Last, so that the policies are up to date when a command in response to the event arrives.
        if (isNew)
            Announce(peer, assessment);
    }

    /// <summary>A failover decision depends on the survivors' current log positions.</summary>
    private void TellOfTheOthers(Peer dead)
    {
        Tell(_itself, new Assessment(Verdict.Alive, [], _now));
        _tellsPositionsUntil = _now + TellEvery;
        foreach (var peer in _peers.Values)
        {
            if (peer != dead && peer.ToldVerdict == Verdict.Alive)
                Tell(peer, peer.Health.Assess(_now));
        }
    }

    /// <summary>
    /// A stand-in policy leaves the promotion to a node with a longer log. If it saw an older local position than this node has reported
    /// to that one, each could wait for the other.
    /// </summary>
    private void TellOfItself()
    {
        var alive = new Assessment(Verdict.Alive, [], _now);
        if (_now < _tellsPositionsUntil && _itself.Report?.Replicas != _itself.Told?.Report?.Replicas)
            Tell(_itself, alive);
        else
            NotifyIfChanged(_itself, alive);
    }

    private void NotifyIfChanged(Peer peer, Assessment assessment)
    {
        if (peer.Report is { } report && (peer.Told?.Report is not { } told || report.DiffersFrom(told)))
            Tell(peer, assessment);
    }

    private void Tell(Peer peer, Assessment assessment)
    {
        peer.Told = Observation(peer, assessment);
        _effects.Add(peer.Told);
    }

    private void ReportSlowNodes()
    {
        var before = _board.SlowNodes;
        if (_latency.Publish(_now) is not [_, ..] changed)
            return;
        TellReplicas(_ => Replication.ReplicaInput.Flush.Instance);
        foreach (var node in changed)
        {
            if (SlownessOf(node)?.Evidence is var evidence && evidence != before.GetValueOrDefault(node)?.Evidence)
            {
                var state = evidence is null ? "no longer slow" : $"slow: {evidence}";
                _effects.Add(new VoterEffect.LogMessage("heartbeat", $"{node} is {state}"));
            }

            if (node == _options.Self)
                Tell(_itself, new Assessment(Verdict.Alive, [], _now));
            else if (_peers.GetValueOrDefault(node) is { Told: not null } peer)
                Judge(peer, always: true);
        }
    }

    private void Announce(Peer peer, Assessment assessment)
    {
        var what = assessment.Verdict switch
        {
            Verdict.Dead => "is gone",
            Verdict.Suspected => "is silent",
            _ => "is reachable again",
        };
        var why = assessment.Evidence.IsEmpty ? "" : $": {string.Join("; ", assessment.Evidence)}";
        _effects.Add(new VoterEffect.LogMessage("heartbeat", $"{peer.Health.Node} {what}{why}"));
    }
}
