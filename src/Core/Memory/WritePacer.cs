namespace Failover.Core.Memory;

/// <summary>Slows a partition's writes while the pages that snapshots keep threaten to exhaust the node's memory.</summary>
/// <remarks>
/// As with the write throttle of ZFS, the delay grows as the headroom shrinks, so that a checkpoint or a transfer ends before the memory
/// does. Writes do not wait for a client, which may never finish. When the headroom is gone, the oldest snapshot loses its pin.
/// </remarks>
internal sealed class WritePacer(NodeMemory? node)
{
    /// <summary>Well below the timeouts of replicas and clients.</summary>
    public static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(100);

    /// <summary>The assumed speed of a checkpoint or a transfer.</summary>
    private const double SnapshotBytesPerSecond = 50 << 20;

    /// <summary>Writes are paced once the headroom is below this part of the node's memory.</summary>
    private const int MarginDivisor = 12;

    /// <summary>Shorter delays add up until they are worth a timer.</summary>
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(2);

    private long _footprint;
    private Instant? _paidAt;

    /// <summary>When the next batch may start; null if no batch has ever been delayed.</summary>
    public Instant? ResumesAt { get; private set; }

    public TimeSpan PauseAfter(Instant now) => ResumesAt is { } end && end > now ? end - now : TimeSpan.Zero;

    /// <summary>Takes the pause that a standby needs.</summary>
    public void Pause(TimeSpan pause, Instant now)
    {
        if (pause > PauseAfter(now))
            ResumesAt = now + pause.AtMost(MaxPause);
    }

    /// <param name="footprint">The memory of the replica's data, garbage, log and kept pages.</param>
    public void Observe(long footprint, Instant now)
    {
        (var growth, _footprint) = (footprint - _footprint, footprint);
        if (growth <= 0 || node is not { KeptBytes: > 0, Pages.Pins: var pins, Headroom: var headroom })
            return;
        if (headroom <= 0 && pins.RevokeOldest())
            return;
        if (headroom > (node.Reserved == 0 ? 0 : node.Budget.Total / MarginDivisor))
            return;

        // At this pace, the headroom lasts for as long as it takes to write all data.
        var seconds = (double)growth / Math.Max(1, headroom) * node.UsedBy(MemoryUse.Data) / SnapshotBytesPerSecond;
        var owed = _paidAt is { } paidAt && paidAt > now ? paidAt - now : TimeSpan.Zero;
        var pause = TimeSpan.FromSeconds(Math.Min(owed.TotalSeconds + seconds, MaxPause.TotalSeconds));
        _paidAt = now + pause;
        if (pause >= MinPause)
            Pause(pause, now);
    }
}
