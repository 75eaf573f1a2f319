namespace Failover.Core.Consensus;

/// <summary>
/// Upper bounds on how long a node keeps acting as primary. The node records them in the register before it uses them, so they reach
/// nodes that have restarted, have lost their disks, or have never been in contact with it.
/// </summary>
/// <param name="ValidFor">How long it relies on one grant, if that exceeds <see cref="Leases.LeaseTerms.UnrecordedValidity"/>.</param>
/// <param name="NoticesWithin">From the end of its lease until it cancels its services.</param>
/// <param name="StopsWithin">From the end of its lease until its services and its application have stopped.</param>
internal readonly record struct NodeLimits(TimeSpan ValidFor, TimeSpan NoticesWithin, TimeSpan StopsWithin)
{
    public bool Covers(NodeLimits other) => AtLeast(other) == this;

    public NodeLimits AtLeast(NodeLimits other) =>
        new(
            ValidFor.AtLeast(other.ValidFor),
            NoticesWithin.AtLeast(other.NoticesWithin),
            StopsWithin.AtLeast(other.StopsWithin)
        );
}
