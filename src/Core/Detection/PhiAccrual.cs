namespace Failover.Core.Detection;

/// <summary>
/// The φ accrual failure detector (Hayashibara et al. 2004), based on a peer's past heartbeat intervals. Suspecting the peer at φ = 1 is
/// wrong once in 10 times, and at φ = 8 once in 10⁸.
/// </summary>
internal sealed class PhiAccrual(DetectionOptions options)
{
    private readonly double[] _delays = new double[options.Window];
    private int _count;
    private int _next;
    private double _sum;
    private double _sumOfSquares;

    public Instant? LastHeartbeat { get; private set; }

    public void Heartbeat(Instant now)
    {
        if (LastHeartbeat is { } last)
            Add((now - last - options.Interval).TotalMilliseconds);
        LastHeartbeat = now;
    }

    /// <summary>Discards the samples, because the peer has restarted.</summary>
    public void Reset()
    {
        LastHeartbeat = null;
        (_count, _next, _sum, _sumOfSquares) = (0, 0, 0, 0);
    }

    /// <summary>0 before the first heartbeat.</summary>
    public double Phi(Instant now)
    {
        if (LastHeartbeat is not { } last)
            return 0;
        var (mean, deviation) = Rhythm();
        // A logistic approximation of the normal distribution's tail. It is accurate enough near the threshold.
        var y = ((now - last - options.Interval).TotalMilliseconds - mean) / deviation;
        var e = Math.Exp(-y * (1.5976 + (0.070566 * y * y)));
        return y > 0 ? -Math.Log10(e / (1 + e)) : -Math.Log10(1 - (1 / (1 + e)));
    }

    private (double Mean, double Deviation) Rhythm()
    {
        var expected = options.Interval.TotalMilliseconds;
        if (_count < 3)
            return (0, Math.Max(expected / 2, options.MinDeviation.TotalMilliseconds));
        var mean = _sum / _count;
        var variance = Math.Max(0, (_sumOfSquares / _count) - (mean * mean));
        return (mean, Math.Max(Math.Sqrt(variance), options.MinDeviation.TotalMilliseconds));
    }

    private void Add(double delay)
    {
        var interval = options.Interval.TotalMilliseconds;
        // Clamp outliers, so that one long pause does not make such pauses look normal.
        delay = Math.Clamp(delay, -interval, interval * (options.Misses - 1));
        if (_count == _delays.Length)
        {
            var oldest = _delays[_next];
            _sum -= oldest;
            _sumOfSquares -= oldest * oldest;
        }
        else
        {
            _count++;
        }

        _delays[_next] = delay;
        _next = (_next + 1) % _delays.Length;
        _sum += delay;
        _sumOfSquares += delay * delay;
    }
}
