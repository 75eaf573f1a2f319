using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>A message between replicas of one partition. It carries the sender's epoch.</summary>
internal closed record ReplicaMessage(Epoch Epoch)
{
    /// <summary>The primary's entries after <paramref name="Previous"/>. Without entries, it only announces the commit position.</summary>
    /// <param name="Previous">The position before the first entry. The receiver's log must contain it.</param>
    /// <param name="Commit">The last committed sequence.</param>
    /// <param name="Confirm">Requests an acknowledgement even if there are no entries.</param>
    public sealed record Replicate(
        Epoch Epoch,
        Position Previous,
        ImmutableArray<LogEntry> Entries,
        long Commit,
        bool Confirm = false
    ) : ReplicaMessage(Epoch)
    {
        /// <summary>The follower's incarnation as the primary knows it; null if unspecified.</summary>
        internal Incarnation? For { get; init; }

        /// <summary>The replicated clock when it was sent; 0 if the sender has no reading.</summary>
        internal long Clock { get; init; }

        public bool Equals(Replicate? other) =>
            other is not null
            && Epoch == other.Epoch
            && Previous == other.Previous
            && Commit == other.Commit
            && Confirm == other.Confirm
            && Entries.AsSpan().SequenceEqual(other.Entries.AsSpan());

        public override int GetHashCode() => HashCode.Combine(Epoch, Previous, Entries.Length, Commit);
    }

    /// <summary>The sender has durably stored this epoch's log up to <paramref name="Through"/>.</summary>
    public sealed record Ack(Epoch Epoch, ReplicaId From, long Through) : ReplicaMessage(Epoch)
    {
        /// <summary>The sender's incarnation.</summary>
        internal Incarnation Run { get; init; }

        /// <summary>The <see cref="Consensus.View.PlacedAt"/> that the sender knows.</summary>
        internal long PlacedAt { get; init; }

        /// <summary>How long the primary should wait before its next batch: see <see cref="Memory.WritePacer"/>.</summary>
        internal TimeSpan Pause { get; init; }
    }

    /// <summary>A replica describes its log and asks the primary to bring it up to date.</summary>
    /// <param name="Epochs">The epochs in its log; empty if it needs a full copy.</param>
    /// <param name="Last">Its last position.</param>
    public sealed record Attach(Epoch Epoch, ReplicaId From, ImmutableArray<EpochStart> Epochs, Position Last)
        : ReplicaMessage(Epoch)
    {
        /// <summary>The sender's incarnation.</summary>
        internal Incarnation Run { get; init; }

        public bool Equals(Attach? other) =>
            other is not null
            && Epoch == other.Epoch
            && From == other.From
            && Last == other.Last
            && Epochs.AsSpan().SequenceEqual(other.Epochs.AsSpan());

        public override int GetHashCode() => HashCode.Combine(Epoch, From, Last, Epochs.Length);
    }

    /// <summary>The sender is in a newer epoch than the message that it received. The recipient must step down.</summary>
    public sealed record Fenced(Epoch Epoch, ReplicaId From) : ReplicaMessage(Epoch);

    /// <summary>One part of the primary's map, for a replica whose log shares too little with the primary's.</summary>
    /// <param name="At">The last position that the whole snapshot covers.</param>
    /// <param name="Index">The zero-based part number.</param>
    /// <param name="Final">Marks the last part. Sessions are sent after the map, and end in this part.</param>
    /// <param name="Epochs">Release 0.4.0 sends them only with the last part.</param>
    public sealed record SnapshotPart(
        Epoch Epoch,
        Position At,
        int Index,
        bool Final,
        ImmutableArray<KeyValuePair<Bytes, StoredValue>> Entries,
        ImmutableArray<EpochStart> Epochs,
        ImmutableArray<SessionRecord> Sessions
    ) : ReplicaMessage(Epoch)
    {
        /// <summary>See <see cref="MapCodec"/>. Release 0.4.0 sends <see cref="Entries"/> instead until the replicated clock has started.</summary>
        internal Bytes Chunk { get; init; }
    }

    /// <summary>Acknowledges a snapshot part and requests the next one.</summary>
    public sealed record SnapshotAck(Epoch Epoch, ReplicaId From, Position At, int Index) : ReplicaMessage(Epoch);

    /// <summary>A chunk of a large command that is not in the log yet. An empty chunk asks how much has arrived.</summary>
    /// <param name="TransferId">Identifies the transfer within the epoch.</param>
    /// <param name="Length">The length of the whole command.</param>
    /// <param name="Offset">The chunk's offset in the command.</param>
    public sealed record Part(Epoch Epoch, long TransferId, int Length, int Offset, Bytes Content)
        : ReplicaMessage(Epoch);

    /// <summary>The sender has received the first <paramref name="Held"/> bytes of the transfer.</summary>
    public sealed record PartTaken(Epoch Epoch, ReplicaId From, long TransferId, int Held) : ReplicaMessage(Epoch);

    /// <summary>Like <see cref="Replicate"/> with a single entry, whose command the receiver already got in chunks.</summary>
    /// <param name="Rest">The delta that turns the transferred command into the entry.</param>
    public sealed record Placed(Epoch Epoch, Position Previous, Position At, long TransferId, Bytes Rest, long Commit)
        : ReplicaMessage(Epoch);
}
