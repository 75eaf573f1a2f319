using System.Runtime.CompilerServices;

namespace Failover.EndToEnd.Guide;

/// <summary>A test of the output of <c>build/release</c>. Skipped, with the reason, without a release or network namespaces.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class GuideFactAttribute : FactAttribute
{
    /// <summary>The directory with the release.</summary>
    public static string? Release { get; } = Environment.GetEnvironmentVariable("FAILOVER_RELEASE");

    public GuideFactAttribute(
        [CallerFilePath] string? sourceFilePath = null,
        [CallerLineNumber] int sourceLineNumber = -1
    )
        : base(sourceFilePath, sourceLineNumber)
    {
        Skip =
            Release is null ? "NOT RUN: FAILOVER_RELEASE names no folder in which build/release has made a release"
            : !HostNetwork.CanMake ? "NOT RUN: only root can make networks, with ip, and not everywhere"
            : !File.Exists("/usr/sbin/haproxy") ? "NOT RUN: there is no /usr/sbin/haproxy; apt-get install haproxy"
            : null;
    }
}
