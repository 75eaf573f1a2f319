namespace Failover.Core.Consensus;

/// <summary>
/// Measures how long a majority of the voters takes to promise. A promise is synced to disk and carries the whole state, so with a slow
/// disk or many partitions this far exceeds the network's round trip.
/// </summary>
/// <remarks>Abandoned rounds count too, because no round completes while the timeout is too short.</remarks>
internal sealed class PromiseLatency
{
    private const int MaxRounds = 32;

    /// <summary>Bounds the effect of a sample that includes a pause of a process or of the network.</summary>
    private static readonly TimeSpan MaxSample = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ValidFor = TimeSpan.FromSeconds(5);

    private readonly List<(Ballot Ballot, Instant AskedAt, HashSet<NodeId> Promised)> _rounds = [];
    private (TimeSpan Latency, Instant At)? _sample;

    /// <returns>Zero if there is no recent sample.</returns>
    public TimeSpan At(Instant now) => _sample is var (latency, at) && now - at < ValidFor ? latency : TimeSpan.Zero;

    public void Asked(Ballot ballot, Instant now)
    {
        if (_rounds.Count == MaxRounds)
            _rounds.RemoveAt(0);
        _rounds.Add((ballot, now, []));
    }

    public void Promised(NodeId voter, Ballot ballot, VoterConfiguration voterConfiguration, Instant now)
    {
        var index = _rounds.FindIndex(round => round.Ballot == ballot);
        if (index < 0)
            return;
        var (_, askedAt, promised) = _rounds[index];
        promised.Add(voter);
        if (!voterConfiguration.IsMajority(promised.Contains))
            return;
        _sample = ((now - askedAt).AtMost(MaxSample), now);
        _rounds.RemoveRange(0, index + 1);
    }
}
