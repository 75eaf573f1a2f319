using System.Collections.Concurrent;
using Failover.Core.Sites;

namespace Failover.Node.Sites;

/// <summary>This node's knowledge of the other site, for status reports. Any thread may read it.</summary>
internal sealed class RemoteSiteStatus
{
    private volatile Update? _update;

    /// <param name="HeardAt">When the other site last responded.</param>
    /// <param name="HeldUntil">Until when this site may acknowledge writes; null if it may not now.</param>
    /// <param name="Fault">Why the other site or the witness did not respond.</param>
    internal sealed record Update(
        SiteReport? Other,
        Instant? HeardAt,
        Instant? HeldUntil,
        bool IsForeignSite,
        string? Fault
    )
    {
        /// <inheritdoc cref="SiteCoordinator.OwnWitness"/>
        public Guid? Witness { get; init; }

        /// <inheritdoc cref="SiteCoordinator.Silence"/>
        public TimeSpan Silence { get; init; }

        /// <inheritdoc cref="SiteCoordinator.Mismatch"/>
        public string? Mismatch { get; init; }

        /// <inheritdoc cref="SiteCoordinator.Complaints"/>
        public ImmutableArray<string> Complaints { get; init; } = [];
    }

    /// <param name="Missing">Entries that the active site has committed and this one does not have.</param>
    /// <param name="LevelAt">When this site was last caught up.</param>
    internal sealed record Copy(long Missing, Instant LevelAt);

    public Update? Newest
    {
        get => _update;
        set => _update = value;
    }

    /// <summary>The progress of the partitions that this node copies as their primary.</summary>
    public ConcurrentDictionary<PartitionId, Copy> Copies { get; } = [];
}
