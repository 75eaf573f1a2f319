using Failover.Core.Leases;

namespace Failover.Core.Detection;

/// <summary>Detects that the monotonic clocks of this process and one other disagree by more than leases tolerate.</summary>
/// <remarks>
/// The peer reads its clock between a heartbeat's departure and the reply's arrival. Two such readings bound its rate, so
/// delays and paused processes cause no false alarm.
/// </remarks>
internal sealed class ClockCheck
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private (Instant Sent, Instant Answered, Instant Received)? _first;

    /// <summary>The verdict on the last complete period.</summary>
    public bool Disagrees { get; private set; }

    /// <param name="answeredAt">On the peer's clock.</param>
    public void Replied(Instant sentAt, Instant answeredAt, Instant now)
    {
        if (_first is { } first)
        {
            if (sentAt - first.Received < Period)
                return;
            const double Tolerated = 1 + LeaseOptions.ClockRateTolerance;
            var elapsed = answeredAt - first.Answered;
            Disagrees = elapsed * Tolerated < sentAt - first.Received || elapsed > (now - first.Sent) * Tolerated;
        }

        _first = (sentAt, answeredAt, now);
    }
}
