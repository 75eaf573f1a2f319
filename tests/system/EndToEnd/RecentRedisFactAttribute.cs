using System.Runtime.CompilerServices;

namespace Failover.EndToEnd;

/// <summary>A test with the Redis 8.8 that <c>.ci/full</c> installs. Skipped, with the reason, where it is missing.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class RecentRedisFactAttribute : FactAttribute
{
    public static readonly string Program = Path.Combine(
        Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData),
        "failover/redis-8.8/bin/redis-server"
    );

    public RecentRedisFactAttribute(
        [CallerFilePath] string? sourceFilePath = null,
        [CallerLineNumber] int sourceLineNumber = -1
    )
        : base(sourceFilePath, sourceLineNumber)
    {
        if (!File.Exists(Program))
            Skip = "NOT RUN: Redis 8.8 is not installed; run .ci/full install";
    }
}
