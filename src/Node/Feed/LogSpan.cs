namespace Failover.Node.Feed;

/// <summary>
/// The entries that one replica has applied without interruption. A span ends when a snapshot replaces the replica's data, or the
/// replica stops. Guarded by the history's lock.
/// </summary>
/// <param name="start">The last entry before the span.</param>
/// <param name="from">The history's offset at which the span begins.</param>
internal sealed class LogSpan(Position start, long from)
{
    private const int EpochsKept = 1_000;

    /// <summary>The first known position of each epoch.</summary>
    private volatile Position[] _epochs = [start];

    public Position Start { get; } = start;

    public long From => from;

    /// <summary>The offset at which it has ended.</summary>
    public long To { get; set; } = long.MaxValue;

    public bool HasEnded => To != long.MaxValue;

    /// <summary>The last entry visible to watchers.</summary>
    public Position Published { get; set; } = start;

    /// <summary>Event loop only; needs no lock.</summary>
    public void BeginEpoch(Position first) =>
        _epochs = [.. _epochs.AsSpan(Math.Max(0, _epochs.Length - EpochsKept)), first];

    /// <summary>Whether the log has exactly this entry, and not another epoch's at the same sequence.</summary>
    public bool Contains(Position entry) =>
        entry.Sequence <= Published.Sequence
        && Array.FindLast(_epochs, first => first.Sequence <= entry.Sequence).Epoch == entry.Epoch;
}
