namespace Failover.MultiNode;

/// <summary>Settings for specs that expect exactly one term of a service per epoch.</summary>
/// <remarks>
/// With the default interval, a 100 ms pause of the test process correctly ends a term and starts another.
/// <c>ServiceTermsTests</c> covers that.
/// </remarks>
internal static class LongLease
{
    public static readonly ImmutableArray<string> Settings =
    [
        "failover.heartbeat.interval = 200 ms",
        "failover.heartbeat.misses = 7",
    ];
}
