namespace Failover.Node;

/// <summary>The time during which one node is primary.</summary>
/// <param name="epoch">See <see cref="Epoch"/>.</param>
/// <param name="lost">See <see cref="Lost"/>.</param>
public sealed class PrimaryTerm(long epoch, CancellationToken lost)
{
    /// <summary>The fencing token: every later primary has a larger one.</summary>
    /// <remarks>
    /// Send it with everything that the service writes, and let the store refuse a smaller one than it has seen. A process that was
    /// frozen does not know yet that its term is lost when it wakes up, and may be in the middle of a write.
    /// </remarks>
    public long Epoch { get; } = epoch;

    /// <summary>The service's lease, if it was added with one of its own.</summary>
    public string? Lease { get; internal init; }

    /// <summary>Whose primary the service follows.</summary>
    internal PartitionId Partition { get; init; }

    /// <summary>Cancelled when this node is no longer primary, before the service may start on another node.</summary>
    public CancellationToken Lost { get; } = lost;
}
