namespace Failover.Core.Detection;

/// <summary>
/// Estimates what packet loss costs on each link. TCP hides a loss behind a retransmission, so most round trips stay normal and a few
/// stall. The median in <see cref="RoundTrips"/> ignores those.
/// </summary>
/// <remarks>
/// A process that cannot run stalls round trips too. So stalls that end on several links at once do not count, nor does a period in
/// which any data node has reported a pause.
/// </remarks>
internal sealed class StallMeter(Instant start)
{
    /// <summary>The estimate is the median of this many periods, which ignores a burst of losses.</summary>
    private const int Periods = 5;

    /// <summary>Keeps a single stall on an idle link from counting as a high rate.</summary>
    private const int FewestSamples = 20;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    /// <summary>A lost heartbeat is retransmitted once the next one reveals the gap, and no sooner than after a round trip.</summary>
    private static readonly TimeSpan MinStall = TimeSpan.FromMilliseconds(10);

    /// <summary>No segment follows a write while it is in flight, so a loss costs it up to Linux's minimum retransmission timeout.</summary>
    private static readonly TimeSpan CostOfLoss = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan AtOnce = TimeSpan.FromMilliseconds(2);

    private readonly Dictionary<NodeId, Link> _links = [];
    private Instant _periodEnd = start + Period;
    private int _period;
    private bool _hasPaused;

    /// <summary>When the last stall ended, and the link on which it was counted.</summary>
    private (Instant? At, Link? Link) _lastStall;

    private sealed class Link
    {
        public int Samples { get; set; }

        public int Stalls { get; set; }

        /// <summary>The share of the round trips that stalled, in each recent period.</summary>
        public double[] Rates { get; } = new double[Periods];
    }

    /// <summary>The delay that losses add to the average write on this link.</summary>
    public TimeSpan AddedDelay(NodeId peer) =>
        _links.TryGetValue(peer, out var link) ? CostOfLoss * link.Rates.Order().ElementAt(Periods / 2) : TimeSpan.Zero;

    /// <param name="usual">The link's median round trip.</param>
    public void OnRoundTrip(NodeId peer, TimeSpan roundTrip, TimeSpan usual, Instant now)
    {
        if (!_links.TryGetValue(peer, out var link))
            _links[peer] = link = new Link();
        link.Samples++;
        if (roundTrip - usual < usual.AtLeast(MinStall))
            return;
        if (now - _lastStall.At < AtOnce)
        {
            _lastStall.Link?.Stalls -= 1;
            _lastStall = (now, null);
        }
        else
        {
            link.Stalls++;
            _lastStall = (now, link);
        }
    }

    /// <summary>Call it with the report of each data node, including this one.</summary>
    /// <param name="paused">See <see cref="LatencyReport.Paused"/>.</param>
    public void OnReport(TimeSpan paused, Instant now)
    {
        _hasPaused |= paused > TimeSpan.Zero;
        if (now < _periodEnd)
            return;
        foreach (var link in _links.Values)
        {
            link.Rates[_period] = _hasPaused ? 0 : (double)link.Stalls / Math.Max(link.Samples, FewestSamples);
            (link.Samples, link.Stalls) = (0, 0);
        }

        (_period, _periodEnd, _hasPaused, _lastStall.Link) = ((_period + 1) % Periods, now + Period, false, null);
    }
}
