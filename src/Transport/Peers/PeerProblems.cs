namespace Failover.Transport.Peers;

/// <summary>Logs each problem with a peer once, and raises an alarm while handshakes with a peer keep failing.</summary>
/// <remarks>Thread-safe. Incoming connections raise no alarm, because anyone can open them.</remarks>
internal sealed partial class PeerProblems(TimeProvider time, ILogger log)
{
    private const int MaxPeers = 1000;

    /// <summary>A single failure may be a peer that exited during the handshake.</summary>
    private const int FailuresForAlarm = 3;

    /// <summary>Akka.NET reconnects every few seconds. After this long, the connection works or the peer is no longer needed.</summary>
    private static readonly TimeSpan AlarmLasts = TimeSpan.FromSeconds(15);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, string> _logged = [];
    private readonly SortedDictionary<string, Failures> _failures = new(StringComparer.Ordinal);

    /// <summary>One line however many peers are affected, because every heartbeat carries it.</summary>
    public string? Alarm
    {
        get
        {
            lock (_gate)
            {
                if (_failures.Count == 0)
                    return null;
                foreach (var (peer, _) in _failures.Where(each => HasLapsed(each.Value)).ToArray())
                    _failures.Remove(peer);
                var failing = _failures.Where(each => each.Value.Count >= FailuresForAlarm).ToArray();
                if (failing is not [var (first, failures), ..])
                    return null;
                var more = failing.Length > 1 ? $", and to {failing.Length - 1} more," : "";
                return $"{failures.Subject} to {first}{more} fail: {failures.Reason}";
            }
        }
    }

    /// <summary>Logs a problem, unless it is the last one that was logged for this peer.</summary>
    public void Log(string peer, string problem)
    {
        lock (_gate)
        {
            if (_logged.GetValueOrDefault(peer) == problem)
                return;
            if (_logged.Count >= MaxPeers)
                _logged.Clear();
            _logged[peer] = problem;
        }

        LogProblem(peer, problem);
    }

    /// <summary>Counts an outgoing connection on which one side has rejected the other's TLS handshake.</summary>
    public void CountTlsFailure(string peer, string reason) => Count(peer, "TLS connections", reason);

    /// <summary>Counts an outgoing connection on which one side has rejected the other's secret.</summary>
    public void CountRefusal(string peer, string reason) => Count(peer, "connections", reason);

    /// <summary>A connection has worked, so the next problem is a new one.</summary>
    public void Forget(string peer)
    {
        lock (_gate)
        {
            _logged.Remove(peer);
            _failures.Remove(peer);
        }
    }

    private void Count(string peer, string subject, string reason)
    {
        lock (_gate)
        {
            var earlier = _failures.TryGetValue(peer, out var known) && !HasLapsed(known) ? known.Count : 0;
            _failures[peer] = new(earlier + 1, time.GetTimestamp(), subject, reason);
        }
    }

    private bool HasLapsed(Failures failures) => time.GetElapsedTime(failures.LastAt) >= AlarmLasts;

    [LoggerMessage(1, LogLevel.Warning, "{Peer}: {Problem}")]
    private partial void LogProblem(string peer, string problem);

    private readonly record struct Failures(int Count, long LastAt, string Subject, string Reason);
}
