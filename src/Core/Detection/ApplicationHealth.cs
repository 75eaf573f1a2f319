using System.Globalization;

namespace Failover.Core.Detection;

/// <summary>Turns consecutive health check results into a healthy or unhealthy state.</summary>
/// <param name="failures">Consecutive failures that make the application unhealthy. At least 1.</param>
/// <param name="recoveries">Consecutive successes that make it healthy again. At least 1.</param>
/// <param name="check">The name of the check, used as the subject of the fault message.</param>
/// <remarks>The application counts as healthy until its checks fail, including before the first check.</remarks>
internal sealed class ApplicationHealth(int failures, int recoveries, string check = "the application's health check")
{
    private int _failed;
    private int _passed;

    /// <summary>Why the application counts as unhealthy, for the node's report; null while it is healthy.</summary>
    public string? Fault { get; private set; }

    public void Passed()
    {
        _failed = 0;
        _passed++;
        if (_passed >= recoveries)
            Fault = null;
    }

    /// <param name="reason">The check's error message, on one line.</param>
    public void Failed(string reason)
    {
        _passed = 0;
        _failed++;
        // Keep the first message. A running count would make every check look like a new fault.
        if (_failed == failures)
            Fault ??= string.Create(CultureInfo.InvariantCulture, $"{check} failed {Times(_failed)}: {reason}");
    }

    private static string Times(int count) =>
        count == 1 ? "once" : string.Create(CultureInfo.InvariantCulture, $"{count} times");
}
