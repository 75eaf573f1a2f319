using Failover.Client.Api;

namespace Failover.Client.Output;

/// <summary>Formats decisions with their times, reasons and durations.</summary>
internal static class DecisionView
{
    private static readonly string[] Phases = ["drained", "detected", "decided", "promoted"];

    /// <param name="decision">The decision.</param>
    /// <param name="time">The time format. Live output omits the date.</param>
    public static string Line(DecisionDocument decision, string time = "HH:mm:ss.fff")
    {
        var partition = decision.Partition is > 0 ? $"partition {decision.Partition}: " : "";
        var change =
            decision.Kind is "flush" or "import" ? ""
            : decision.From is null ? $"→ {decision.To}"
            : $"{decision.From} → {decision.To}";
        var epoch = decision.Epoch > 0 ? $"epoch {decision.Epoch}" : "";
        var took = decision.PhasesMs is null
            ? ""
            : $"{(Steps(decision.PhasesMs).Any(IsUnknown) ? "> " : "")}{Steps(decision.PhasesMs).Sum(step => step.Milliseconds):0.0} ms";
        return $"{decision.Time.ToLocalTime().ToString(time)}  {decision.Kind, -15}  {partition + change, -14}  {epoch, -10} {took, 9}  {decision.Reason}";
    }

    /// <summary>The evidence for the decision, and how long each step took.</summary>
    public static IEnumerable<string> Evidence(DecisionDocument decision) =>
        decision.PhasesMs is null
            ? decision.Evidence
            : decision.Evidence.Append(
                string.Join(
                    ", ",
                    Steps(decision.PhasesMs)
                        .Select(step => $"{step.Name} {(IsUnknown(step) ? "unknown" : $"{step.Milliseconds:0.0} ms")}")
                )
            );

    /// <summary>
    /// The decisions after that version. The duration of a failover or switchover is recorded a moment later, so the newest is held
    /// back until then.
    /// </summary>
    public static IEnumerable<DecisionDocument> After(long version, IReadOnlyList<DecisionDocument> decisions) =>
        decisions.Where(decision =>
            decision.Version > version
            && (
                decision.PhasesMs is not null
                || decision.Kind is not ("failover" or "switchover")
                || decision != decisions[^1]
            )
        );

    /// <summary>The Monitor records no detection time if it does not know when the primary stopped serving.</summary>
    private static bool IsUnknown((string Name, double Milliseconds) step) => step is ("detected", 0);

    private static IEnumerable<(string Name, double Milliseconds)> Steps(IReadOnlyDictionary<string, double> phases) =>
        Phases.Where(phases.ContainsKey).Select(name => (name, phases[name]));
}
