using Failover.Client.Api;

namespace Failover.Client.Output;

/// <summary>Formats decisions with their times, reasons and durations.</summary>
internal static class DecisionView
{
    /// <param name="one">The decision.</param>
    /// <param name="time">The time format. Live output omits the date.</param>
    public static string Line(DecisionDocument one, string time = "HH:mm:ss.fff")
    {
        var partition = one.Partition is > 0 ? $"partition {one.Partition}: " : "";
        var change = one.From is null ? $"→ {one.To}" : $"{one.From} → {one.To}";
        var epoch = one.Epoch > 0 ? $"epoch {one.Epoch}" : "";
        var took = one.PhasesMs is null ? "" : $"{Steps(one.PhasesMs).Sum(step => step.Milliseconds):0.0} ms";
        return $"{one.At.ToLocalTime().ToString(time)}  {one.Kind, -15}  {partition + change, -14}  {epoch, -10} {took, 9}  {one.Reason}";
    }

    /// <summary>The evidence for the decision, and how long each step took.</summary>
    public static IEnumerable<string> Evidence(DecisionDocument one) =>
        one.PhasesMs is null
            ? one.Evidence
            : one.Evidence.Append(
                string.Join(", ", Steps(one.PhasesMs).Select(step => $"{step.Name} {step.Milliseconds:0.0} ms"))
            );

    /// <summary>
    /// The decisions after that version. The duration of a failover or switchover is recorded a moment later, so the newest one is held
    /// back until then.
    /// </summary>
    public static IEnumerable<DecisionDocument> After(long version, IReadOnlyList<DecisionDocument> decisions) =>
        decisions.Where(one =>
            one.Version > version
            && (one.PhasesMs is not null || one.Kind is not ("failover" or "switchover") || one != decisions[^1])
        );

    private static IEnumerable<(string Name, double Milliseconds)> Steps(PhasesDocument phases) =>
        new[]
        {
            ("drained", phases.Drained),
            ("detected", phases.Detected),
            ("decided", phases.Decided),
            ("promoted", phases.Promoted),
        }
            .Where(step => step.Item2 is not null)
            .Select(step => (step.Item1, step.Item2!.Value));
}
