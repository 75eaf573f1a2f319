using Failover.Core.Sites;
using Failover.Core.Store;
using Failover.Core.Consensus;

namespace Failover.Core.Replication;

/// <summary>Names one request among those that wait at a replica.</summary>
internal readonly record struct RequestToken(long Value);

/// <summary>What happened, as a replica is told.</summary>
internal abstract record ReplicaInput
{
    private ReplicaInput() { }

    /// <summary>A majority of the voters told the formation's state for the first time since this process started.</summary>
    /// <param name="View">This partition's view; null when no formation exists yet.</param>
    public sealed record FormationRead(View? View, long Version, SiteState? Site = null) : ReplicaInput;

    /// <summary>A committed state was heard of.</summary>
    /// <param name="Site">Null unless the formation is one of two sites.</param>
    public sealed record ViewCommitted(View View, long Version, SiteState? Site = null) : ReplicaInput
    {
        /// <inheritdoc cref="FormationState.CopyCount"/>
        internal int Copies { get; init; }

        /// <summary>All nodes take part in a <see cref="LinkCheck"/>.</summary>
        internal bool ChecksLinks { get; init; }

        internal static ViewCommitted Of(FormationState state, View view) =>
            new(view, state.Version, state.Site)
            {
                Copies = state.CopyCount,
                ChecksLinks = state.Level >= Membership.ProtocolLevel.SafeDefaults,
            };

        /// <summary>Whether the states differ in something besides the views that a replica acts on.</summary>
        internal static bool ConcernsAll(FormationState before, FormationState after) =>
            (before.Site, before.Level, before.CopyCount) != (after.Site, after.Level, after.CopyCount);
    }

    /// <summary>The result of a <see cref="LinkCheck"/>.</summary>
    /// <param name="Isolation">The evidence that this primary's own data links are the broken ones; null if there is none.</param>
    internal sealed record LinksChecked(Epoch Epoch, string? Isolation) : ReplicaInput;

    /// <summary>The view places the partition elsewhere, and this replica is not in sync.</summary>
    internal sealed record Retire(View View) : ReplicaInput;

    internal sealed record DetachedEnded(DetachedRequest Request) : ReplicaInput;

    /// <param name="Term">The epoch whose primary's service writes: no later primary takes it. Null: anybody writes.</param>
    public sealed record Write(RequestToken Token, Command Command, SessionStamp? Session, Epoch? Term = null)
        : ReplicaInput
    {
        /// <summary>Null from a release that sends none.</summary>
        internal RequestDeadline? Deadline { get; init; }

        /// <summary>The client has disconnected, so the commands in it that consume data are skipped, also in earlier copies.</summary>
        internal bool IsAbandoned { get; init; }
    }

    /// <summary>Reads one key linearizably.</summary>
    public sealed record Read(RequestToken Token, Bytes Key) : ReplicaInput;

    /// <summary>Reads the whole map linearizably.</summary>
    public sealed record ReadAll(RequestToken Token) : ReplicaInput;

    /// <summary>The marker this replica asked for: everything that was queued before it is one batch.</summary>
    public sealed record Flush : ReplicaInput
    {
        public static readonly Flush Instance = new();
    }

    /// <summary>Applies a batch that has been answered, without starting the next one.</summary>
    internal sealed record ApplyAnswered : ReplicaInput
    {
        public static readonly ApplyAnswered Instance = new();
    }

    public sealed record Received(NodeId From, ReplicaMessage Message) : ReplicaInput;

    /// <summary>The storage holds everything up to this position.</summary>
    public sealed record Persisted(Position Through) : ReplicaInput;

    /// <summary>The storage gave up; nothing it was given since is safe.</summary>
    public sealed record StorageFailed(string Reason) : ReplicaInput;

    /// <summary>There is a lease that this replica waits for.</summary>
    public sealed record LeaseRenewed : ReplicaInput
    {
        public static readonly LeaseRenewed Instance = new();
    }

    /// <summary>A change this replica proposed came to an end.</summary>
    public sealed record ProposalEnded(Change Change, ProposalOutcome Outcome) : ReplicaInput;

    /// <summary>The kernel of another node says that its process is gone.</summary>
    public sealed record ProcessGone(NodeId Node, bool WasStopped = false) : ReplicaInput;

    /// <summary>Hand the primary role over; <paramref name="To"/> null lets the primary choose.</summary>
    public sealed record Switchover(RequestToken Token, NodeId? To, string Reason) : ReplicaInput
    {
        /// <summary>What speaks for it, for the history.</summary>
        public ImmutableArray<string> Evidence { get; init; } = [];

        /// <summary>Nobody asked for it: it counts as a failover, which is carried out without haste.</summary>
        public bool IsAutomatic { get; init; }
    }

    public sealed record DeadlineReached : ReplicaInput
    {
        public static readonly DeadlineReached Instance = new();
    }

    /// <summary>One log, and its copy at the other site.</summary>
    public abstract record SiteRequest(RequestToken Token) : ReplicaInput;

    /// <summary>The other site asks for what is committed behind this position.</summary>
    public sealed record ReadLog(RequestToken Token, Position After) : SiteRequest(Token);

    /// <summary>The other site asks for everything.</summary>
    public sealed record ReadSnapshot(RequestToken Token) : SiteRequest(Token);

    /// <summary>The active site's committed entries behind <paramref name="Previous"/>.</summary>
    public sealed record Copy(RequestToken Token, Position Previous, ImmutableArray<LogEntry> Entries)
        : SiteRequest(Token);

    /// <summary>All that the active site has: this log is no part of its own, or too old.</summary>
    public sealed record Adopt(RequestToken Token, Snapshot Snapshot) : SiteRequest(Token);
}
