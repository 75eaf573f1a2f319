using Failover.Core.Consensus;
using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>An action that a replica requires of its host. The host executes effects in order.</summary>
internal closed record ReplicaEffect
{
    /// <summary>Append the entries to the stored log, then reply with <see cref="ReplicaInput.Persisted"/>.</summary>
    public sealed record Append(ImmutableArray<LogEntry> Entries) : ReplicaEffect
    {
        /// <summary>
        /// Entries up to this sequence are committed, and durable once this append is. After a restart they can be applied without
        /// waiting for a primary.
        /// </summary>
        public long Committed { get; init; }

        public bool Equals(Append? other) =>
            other is not null && Committed == other.Committed && Entries.AsSpan().SequenceEqual(other.Entries.AsSpan());

        public override int GetHashCode() => Entries.Length;
    }

    /// <summary>Durably truncate the stored log after this sequence, before any later append.</summary>
    public sealed record TruncateAfter(long Sequence) : ReplicaEffect;

    /// <summary>Replace all stored data with the snapshot, then reply with <see cref="ReplicaInput.Persisted"/>.</summary>
    public sealed record Install(Snapshot Snapshot) : ReplicaEffect;

    /// <summary>Call <see cref="DetachedRequest.Run"/> on a worker thread.</summary>
    internal sealed record RunDetached(DetachedRequest Request) : ReplicaEffect;

    /// <summary>
    /// Stop the replica, delete its data and remove it from the shared node status; then send the voter
    /// <see cref="Voting.VoterInput.ReplicaDeleted"/>.
    /// </summary>
    internal sealed record Delete : ReplicaEffect
    {
        public static readonly Delete Instance = new();
    }

    public sealed record Send(NodeId To, ReplicaMessage Message) : ReplicaEffect;

    public sealed record Response(RequestToken Token, RequestOutcome Outcome) : ReplicaEffect;

    /// <summary>Propose the change to the register, then reply with <see cref="ReplicaInput.ProposalEnded"/>.</summary>
    public sealed record Propose(Change Change) : ReplicaEffect;

    /// <summary>Enqueue <see cref="ReplicaInput.Flush"/> after the inputs that are already queued.</summary>
    public sealed record ScheduleFlush : ReplicaEffect
    {
        public static readonly ScheduleFlush Instance = new();
    }

    /// <summary>The role or the epoch has changed. Report it in a heartbeat immediately.</summary>
    public sealed record Became(ReplicaRole Role, Epoch Epoch) : ReplicaEffect;

    /// <summary>Release the lease to the voters. This replica stops serving in the epoch, unless it claims the lease again.</summary>
    public sealed record ReleaseLease(Epoch Epoch) : ReplicaEffect;

    /// <summary>The epoch's barrier is committed: this primary may acknowledge from now on.</summary>
    public sealed record Serving(Epoch Epoch, TimeSpan SincePromotion) : ReplicaEffect;

    /// <summary>Committed entries were discarded because the primary lacks them.</summary>
    public sealed record Lost(long Entries) : ReplicaEffect;

    /// <summary>Save the tail for an operator. It must be on disk before any later effect is executed.</summary>
    public sealed record KeepTail(DivergedTail Tail) : ReplicaEffect;

    /// <summary>Write a message to the operator's log.</summary>
    public sealed record LogMessage(string Message) : ReplicaEffect;
}

/// <summary>The outcome of a request at a replica.</summary>
internal closed record RequestOutcome
{
    public sealed record Written(CommandResult Result, Epoch Epoch) : RequestOutcome;

    public sealed record ReadOne(StoredValue? Value) : RequestOutcome;

    public sealed record ReadMany(StoredMap Entries) : RequestOutcome;

    public sealed record SwitchedOver(Epoch Epoch, NodeId Primary) : RequestOutcome;

    /// <summary>This replica is not a serving primary. A write may or may not have been executed; retry it with the same session.</summary>
    public sealed record NotPrimary : RequestOutcome
    {
        public static readonly NotPrimary Instance = new();
    }

    /// <summary>This attempt was not executed, because its <see cref="RequestDeadline"/> has passed.</summary>
    /// <param name="Node">The node that rejected it. A late reply may come from a former primary.</param>
    /// <param name="Run">That node's incarnation.</param>
    /// <param name="Now">That node's clock, which lets the sender compute a more accurate deadline.</param>
    internal sealed record Expired(NodeId Node, Incarnation Run, Instant Now) : RequestOutcome;

    public sealed record Refused(RefusalKind Kind, string Reason) : RequestOutcome;

    /// <summary>The committed entries after the requested position. May be empty.</summary>
    /// <param name="Commit">The last committed sequence.</param>
    public sealed record LogRead(ImmutableArray<LogEntry> Entries, long Commit) : RequestOutcome;

    /// <summary>The requested position is not in this log, or the entries after it were dropped. A snapshot is required.</summary>
    public sealed record LogDiverged : RequestOutcome
    {
        public static readonly LogDiverged Instance = new();
    }

    public sealed record SnapshotRead(Snapshot Snapshot) : RequestOutcome;

    /// <summary>Entries from the active site are committed here, up to this position.</summary>
    public sealed record Copied(Position Through) : RequestOutcome;
}

internal enum RefusalKind
{
    Overloaded,
    NotEnoughReplicas,
    Conflict,

    /// <summary>This site is the standby; the other one is active.</summary>
    StandbySite,

    /// <summary>The data has reached its memory limit.</summary>
    Full,
}
