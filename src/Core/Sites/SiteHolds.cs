namespace Failover.Core.Sites;

/// <summary>A node of the active site relies on a grant: no takeover may begin until this has been visible for its duration.</summary>
/// <param name="Number">Of the grant in the register, or of the record at the witness.</param>
/// <param name="Duration">That node's <c>site.takeover-after</c>.</param>
internal readonly record struct SiteHold(long Number, TimeSpan Duration);

/// <summary>The holds that may still bind, oldest first. There are several only if nodes differ in their durations.</summary>
internal sealed record SiteHolds(ImmutableArray<SiteHold> All)
{
    public static readonly SiteHolds None = new([]);

    public TimeSpan Longest => All.IsEmpty ? TimeSpan.Zero : All.Max(hold => hold.Duration);

    /// <summary>A new hold outlasts, and so replaces, all that are no longer than it.</summary>
    public SiteHolds With(SiteHold hold) =>
        new([.. All.Where(older => older.Duration > hold.Duration && !Mutant.ForgetLongerHold), hold]);

    public bool Equals(SiteHolds? other) => other is not null && All.SequenceEqual(other.All);

    public override int GetHashCode() => All.Length;

    public override string ToString() => string.Join(", ", All);
}

/// <summary>Times the holds of the register or of the witness on this node's clock, each from when it was first seen.</summary>
internal sealed class HoldTimer
{
    private Dictionary<SiteHold, Instant> _ends = [];

    public SiteHolds Holds { get; private set; } = SiteHolds.None;

    public void Observe(SiteHolds holds, Instant now)
    {
        _ends = holds
            .All.Distinct()
            .ToDictionary(hold => hold, hold => _ends.GetValueOrDefault(hold, now + hold.Duration));
        Holds = holds;
    }

    public bool HasExpired(SiteHold hold, Instant now) => _ends[hold] <= now;

    public bool AllExpired(Instant now) => Holds.All.All(hold => HasExpired(hold, now));

    public SiteHolds Unexpired(Instant now) => new(Holds.All.RemoveAll(hold => HasExpired(hold, now)));
}
