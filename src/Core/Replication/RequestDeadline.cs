namespace Failover.Core.Replication;

/// <summary>The instant from which a primary must not execute a request, because its caller may have timed out.</summary>
/// <param name="Run">The incarnation whose monotonic clock <paramref name="At"/> refers to. Any other process rejects the request.</param>
internal readonly record struct RequestDeadline(Incarnation Run, Instant At)
{
    /// <summary>For a primary whose clock the sender does not know. The rejection reports that clock.</summary>
    public static RequestDeadline Unknown => new(default, Instant.Zero);

    public bool HasPassed(Incarnation run, Instant now) => run != Run || now >= At;
}
