namespace Failover.Core.Execution;

/// <summary>Wall time as offsets: Unix time in ticks, minus this process's <see cref="Instant"/>.</summary>
/// <param name="Own">The offset according to this node's clock.</param>
/// <param name="Low">A bound that one wrong clock cannot raise.</param>
/// <param name="High">A bound that one wrong clock cannot lower.</param>
internal readonly record struct WallClock(long Own, long Low, long High)
{
    public WallTime EarliestAt(Instant now) => new((Low + now.SinceStart.Ticks) / TimeSpan.TicksPerMillisecond);
}
