using Failover.Core.Store;
using Failover.Core.Consensus;

namespace Failover.Core.Replication;

/// <summary>A task that a replica gives its host. The host does them in order.</summary>
internal abstract record ReplicaEffect
{
    private ReplicaEffect() { }

    /// <summary>Write the entries behind what is stored; answer with <see cref="ReplicaInput.Persisted"/>.</summary>
    public sealed record Append(ImmutableArray<LogEntry> Entries) : ReplicaEffect
    {
        /// <summary>
        /// All entries up to this sequence are committed, and stored once these are. The next start need not wait for a primary to
        /// tell it.
        /// </summary>
        public long Committed { get; init; }

        public bool Equals(Append? other) =>
            other is not null && Committed == other.Committed && Entries.AsSpan().SequenceEqual(other.Entries.AsSpan());

        public override int GetHashCode() => Entries.Length;
    }

    /// <summary>Cut the stored log behind this sequence, durably, before anything later is appended.</summary>
    public sealed record TruncateAfter(long Sequence) : ReplicaEffect;

    /// <summary>Replace everything stored by the snapshot; answer with <see cref="ReplicaInput.Persisted"/>.</summary>
    public sealed record Install(Snapshot Snapshot) : ReplicaEffect;

    /// <summary>Call <see cref="DetachedRequest.Run"/> on a worker thread.</summary>
    internal sealed record RunDetached(DetachedRequest Request) : ReplicaEffect;

    /// <summary>Stop the replica, delete its data and remove it from the board; then tell the voter <see cref="Voting.VoterInput.ReplicaDeleted"/>.</summary>
    internal sealed record Delete : ReplicaEffect
    {
        public static readonly Delete Instance = new();
    }

    public sealed record Send(NodeId To, ReplicaMessage Message) : ReplicaEffect;

    public sealed record Response(RequestToken Token, RequestOutcome Outcome) : ReplicaEffect;

    /// <summary>Propose the change to the register; answer with <see cref="ReplicaInput.ProposalEnded"/>.</summary>
    public sealed record Propose(Change Change) : ReplicaEffect;

    /// <summary>Give <see cref="ReplicaInput.Flush"/> back behind whatever is queued already.</summary>
    public sealed record ScheduleFlush : ReplicaEffect
    {
        public static readonly ScheduleFlush Instance = new();
    }

    /// <summary>The role, or the epoch it is played in, is another one: tell the heartbeat at once.</summary>
    public sealed record Became(ReplicaRole Role, Epoch Epoch) : ReplicaEffect;

    /// <summary>Give the lease back to the voters: this replica serves no more in the epoch, unless it claims anew.</summary>
    public sealed record ReleaseLease(Epoch Epoch) : ReplicaEffect;

    /// <summary>The epoch's barrier is committed: this primary may acknowledge from now on.</summary>
    public sealed record Serving(Epoch Epoch, TimeSpan SincePromotion) : ReplicaEffect;

    /// <summary>Committed entries were given up, because the primary lacks them.</summary>
    public sealed record Lost(long Entries) : ReplicaEffect;

    /// <summary>
    /// Keep the tail for an operator. It must be on disk before any later
    /// effect is carried out.
    /// </summary>
    public sealed record KeepTail(DivergedTail Tail) : ReplicaEffect;

    /// <summary>Something an operator may want to read in the log.</summary>
    public sealed record LogMessage(string Message) : ReplicaEffect;
}

/// <summary>How a request ended at a replica.</summary>
internal abstract record RequestOutcome
{
    private RequestOutcome() { }

    public sealed record Written(CommandResult Result, Epoch Epoch) : RequestOutcome;

    public sealed record ReadOne(StoredValue? Value) : RequestOutcome;

    public sealed record ReadMany(StoredMap Entries) : RequestOutcome;

    public sealed record SwitchedOver(Epoch Epoch, NodeId Primary) : RequestOutcome;

    /// <summary>This replica is not, or no longer, a serving primary. A write may have been carried out or not: ask again under the same session.</summary>
    public sealed record NotPrimary : RequestOutcome
    {
        public static readonly NotPrimary Instance = new();
    }

    /// <summary>This attempt was not executed, because its <see cref="RequestDeadline"/> has passed.</summary>
    /// <param name="Node">The node that rejected it. A late reply may come from a former primary.</param>
    /// <param name="Run">Its process.</param>
    /// <param name="Now">Its clock, with which the sender can state the deadline more exactly.</param>
    internal sealed record Expired(NodeId Node, Incarnation Run, Instant Now) : RequestOutcome;

    public sealed record Refused(RefusalKind Kind, string Reason) : RequestOutcome;

    /// <summary>The committed entries behind the position asked for; perhaps none.</summary>
    /// <param name="Commit">Sequence up to which everything is committed.</param>
    public sealed record LogRead(ImmutableArray<LogEntry> Entries, long Commit) : RequestOutcome;

    /// <summary>The position asked for is not in this log, or its successors are gone: only a snapshot helps.</summary>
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

    /// <summary>Of two sites, the other one is active.</summary>
    StandbySite,

    /// <summary>The map takes all the memory that it may take.</summary>
    Full,
}
