using System.Globalization;

namespace Failover.Core.Detection;

/// <summary>The state of the connection to a peer's probe port.</summary>
internal enum HeartbeatLinkState
{
    /// <summary>Never connected yet.</summary>
    Unknown,

    Connected,

    /// <summary>The connection was closed or broken. The process may still be alive.</summary>
    Lost,

    /// <summary>The connection was closed and the peer's host refuses a new one, so the process has exited.</summary>
    Refused,
}

internal enum Verdict
{
    /// <summary>No heartbeat has been received yet.</summary>
    Unknown,
    Alive,

    /// <summary>No heartbeat for too long: the peer is paused, partitioned or dead.</summary>
    Suspected,

    /// <summary>Its host refuses connections, so the process has exited.</summary>
    Dead,
}

/// <summary>A verdict and the evidence for it.</summary>
/// <param name="Since">When the last heartbeat arrived.</param>
internal sealed record Assessment(Verdict Verdict, ImmutableArray<string> Evidence, Instant? Since)
{
    public static Assessment Unknown { get; } = new(Verdict.Unknown, [], null);

    public bool IsDown => Verdict is Verdict.Suspected or Verdict.Dead;
}

/// <summary>Collects liveness signals for one peer and derives a verdict from them.</summary>
/// <remarks>One owner drives it. Heartbeats decide; Akka's failure detector and death watch only add evidence.</remarks>
internal sealed class PeerHealth(NodeId node, DetectionOptions options)
{
    private DetectionOptions _options = options;
    private PhiAccrual _phi = new(options);
    private Instant? _probeChangedAt;
    private bool _clusterUnreachable;
    private bool _actorTerminated;

    public NodeId Node => node;

    public Incarnation? Incarnation { get; private set; }

    public HeartbeatLinkState Probe { get; private set; }

    public Instant? LastHeartbeat => _phi.LastHeartbeat;

    internal RoundTrips RoundTrips { get; } = new();

    public double Phi(Instant now) => _phi.Phi(now);

    /// <summary>Adopts the peer's own heartbeat interval and allowed misses.</summary>
    internal void Expect(TimeSpan interval, int misses)
    {
        if ((_options.Interval, _options.Misses) == (interval, misses))
            return;
        _options = _options with { Interval = interval, Misses = misses };
        _phi = new PhiAccrual(_options);
    }

    /// <returns>False for a late heartbeat of a process that has been replaced.</returns>
    public bool Heartbeat(Incarnation incarnation, Instant now)
    {
        if (Incarnation > incarnation)
            return false;
        if (Incarnation != incarnation)
        {
            Incarnation = incarnation;
            _phi.Reset();
            _actorTerminated = false;
        }

        _phi.Heartbeat(now);
        if (Probe == HeartbeatLinkState.Refused)
            Probe = HeartbeatLinkState.Lost;
        return true;
    }

    public void ProbeChanged(HeartbeatLinkState state, Instant now)
    {
        if (Probe != state)
            _probeChangedAt = now;
        Probe = state;
    }

    /// <summary>Records the verdict of Akka.Cluster's failure detector.</summary>
    public void ClusterReachability(bool reachable) => _clusterUnreachable = !reachable;

    /// <summary>A watched actor on the peer terminated, or its node was removed from the cluster.</summary>
    public void ActorTerminated() => _actorTerminated = true;

    public Assessment Assess(Instant now)
    {
        var verdict = VerdictAt(now);
        if (verdict == Verdict.Unknown)
            return Assessment.Unknown;
        return new Assessment(verdict, verdict == Verdict.Alive ? [] : Evidence(now), LastHeartbeat);
    }

    public Verdict VerdictAt(Instant now)
    {
        if (Probe == HeartbeatLinkState.Refused)
            return Verdict.Dead;
        if (LastHeartbeat is not { } last)
            return Verdict.Unknown;
        return now - last >= _options.SilenceAllowed + (RoundTrips.LatencyMargin * 2) && _phi.Phi(now) >= _options.Phi
            ? Verdict.Suspected
            : Verdict.Alive;
    }

    private ImmutableArray<string> Evidence(Instant now)
    {
        var evidence = ImmutableArray.CreateBuilder<string>();
        if (LastHeartbeat is { } last)
        {
            var age = now - last;
            var missed = (int)(age / _options.Interval);
            evidence.Add(
                Text(
                    $"last heartbeat of {node} is {age.TotalMilliseconds:0} ms old ({missed} missed, φ {Math.Min(_phi.Phi(now), 99):0.0})"
                )
            );
        }

        if (Probe is HeartbeatLinkState.Refused or HeartbeatLinkState.Lost && _probeChangedAt is { } at)
        {
            var what =
                Probe == HeartbeatLinkState.Refused ? "closed, and a new one is refused: its process is gone" : "lost";
            evidence.Add(Text($"connection to {node}'s probe port {what} ({(now - at).TotalMilliseconds:0} ms ago)"));
        }

        if (_clusterUnreachable)
            evidence.Add($"the cluster's failure detector reports {node} as unreachable");
        if (_actorTerminated)
            evidence.Add($"the watched actor of {node} terminated");
        return evidence.ToImmutable();
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
