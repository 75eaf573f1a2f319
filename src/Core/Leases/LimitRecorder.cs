using Failover.Core.Consensus;

namespace Failover.Core.Leases;

/// <summary>Keeps a node's <see cref="NodeLimits"/> in the register: raised before they are used, lowered after the last use has expired.</summary>
/// <param name="recorded">From a state that a majority has confirmed since this process started.</param>
internal sealed class LimitRecorder(NodeLimits recorded, Instant startedAt)
{
    /// <summary>Spares the register a change for each fluctuation of the round trip.</summary>
    private const double Headroom = 1.5;
    private static readonly TimeSpan MinPeriod = TimeSpan.FromSeconds(3);

    private NodeLimits _peak;
    private Instant _periodStart = startedAt;
    private NodeLimits? _proposed;

    /// <summary>The register records at least this, whether or not the proposal in flight commits.</summary>
    public NodeLimits Usable { get; private set; } = recorded;

    /// <param name="current">The newest record that this node knows of.</param>
    /// <returns>The limits to propose now, if any. <see cref="Ended"/> must follow.</returns>
    public NodeLimits? Review(NodeLimits needed, NodeLimits current, Instant now)
    {
        // Removing a member deletes its record, and none is stored until it is added again.
        if (!current.Covers(Usable) && !Mutant.KeepDeletedLimits)
            Usable = default;
        _peak = _peak.AtLeast(needed);
        if (_proposed is not null)
            return null;

        var wanted = _peak with { ValidFor = _peak.ValidFor * Headroom };
        if (!Usable.Covers(needed))
            return _proposed = wanted.AtLeast(Usable).AtLeast(current);

        // Any lease from before this period, even an earlier process's, has expired by its end.
        if (now - _periodStart < ((current.ValidFor + current.StopsWithin) * LeaseOptions.Margin).AtLeast(MinPeriod))
            return null;
        (_peak, _periodStart) = (needed, now);
        wanted = wanted with { ValidFor = wanted.ValidFor.AtMost(Usable.ValidFor) };
        if ((wanted with { ValidFor = wanted.ValidFor * Headroom }).Covers(current))
            return null;
        return _proposed = Usable = wanted;
    }

    public void Ended(bool isCommitted)
    {
        if (isCommitted && _proposed is { } committed)
            Usable = committed;
        _proposed = null;
    }
}
