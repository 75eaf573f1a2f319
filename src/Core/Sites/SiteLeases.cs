namespace Failover.Core.Sites;

/// <summary>A grant that a node of the active site relies on. No takeover may begin until it has been visible for its duration.</summary>
/// <param name="Number">The number of the grant in the register, or of the record at the witness.</param>
/// <param name="Duration">That node's <c>site.takeover-after</c>.</param>
internal readonly record struct SiteLease(long Number, TimeSpan Duration);

/// <summary>The site leases that may still be valid, oldest first. There are several only if nodes' durations differ.</summary>
internal sealed record SiteLeases(ImmutableArray<SiteLease> All)
{
    public static readonly SiteLeases None = new([]);

    public TimeSpan MaxDuration => All.IsEmpty ? TimeSpan.Zero : All.Max(lease => lease.Duration);

    /// <summary>A new lease outlasts, and so replaces, all those of the same or a shorter duration.</summary>
    public SiteLeases With(SiteLease lease) =>
        new([.. All.Where(older => older.Duration > lease.Duration && !Mutant.ForgetLongerHold), lease]);

    public bool Equals(SiteLeases? other) => other is not null && All.SequenceEqual(other.All);

    public override int GetHashCode() => All.Length;

    public override string ToString() => string.Join(", ", All);
}

/// <summary>Times the leases in the register or at the witness on this node's clock, each from when it was first seen.</summary>
internal sealed class SiteLeaseTimer
{
    private Dictionary<SiteLease, Instant> _ends = [];

    public SiteLeases Leases { get; private set; } = SiteLeases.None;

    public void Observe(SiteLeases leases, Instant now)
    {
        _ends = leases
            .All.Distinct()
            .ToDictionary(lease => lease, lease => _ends.GetValueOrDefault(lease, now + lease.Duration));
        Leases = leases;
    }

    public bool HasExpired(SiteLease lease, Instant now) => _ends[lease] <= now;

    public bool AllExpired(Instant now) => Leases.All.All(lease => HasExpired(lease, now));

    public SiteLeases Unexpired(Instant now) => new(Leases.All.RemoveAll(lease => HasExpired(lease, now)));
}
