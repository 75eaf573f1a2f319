namespace Failover.Node;

/// <summary>The time during which one node is primary.</summary>
/// <param name="epoch">See <see cref="Epoch"/>.</param>
/// <param name="lost">See <see cref="Lost"/>.</param>
public sealed class PrimaryTerm(long epoch, CancellationToken lost)
{
    /// <summary>The fencing token: every later primary has a larger one.</summary>
    /// <remarks>
    /// Send it with every write of the service, and have the store reject a token smaller than one it has seen. A paused process may resume
    /// in the middle of a write, before it learns that its term is lost.
    /// </remarks>
    public long Epoch { get; } = epoch;

    /// <summary>The service's lease, if it was added with one of its own.</summary>
    public string? Lease { get; internal init; }

    /// <summary>The partition whose primary runs the service.</summary>
    internal PartitionId Partition { get; init; }

    /// <summary>Cancelled when this node is no longer primary, before the service may start on another node.</summary>
    public CancellationToken Lost { get; } = lost;
}
