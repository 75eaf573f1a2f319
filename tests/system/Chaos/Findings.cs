using Failover.Linearizability;

namespace Failover.Chaos;

/// <summary>The violations of a run, and how many histories the checker could not decide. For one thread at a time.</summary>
internal sealed class Findings(TextWriter output)
{
    private const int MaxUndecidedPercent = 1;

    private readonly List<string> _violations = [];

    public IReadOnlyList<string> Violations => _violations;

    public long Histories { get; private set; }

    public long Undecided { get; private set; }

    /// <summary>The histories that are not linearizable, one operation per line.</summary>
    public List<string> Counterexamples { get; } = [];

    public void Add(params IEnumerable<string> violations) => _violations.AddRange(violations);

    public void CheckLinearizable(Operation[] history)
    {
        Histories++;
        try
        {
            if (Checker.FindViolation(history) is not { } key)
                return;
            Add($"the history of {key} is not linearizable");
            Counterexamples.AddRange(history.Select(o => $"{o} {string.Join(' ', o.Accesses)}").Append(""));
        }
        catch (UndecidedException undecided)
        {
            Undecided++;
            output.WriteLine($"  undecided: the history of {history[0].Key}: {undecided.Message}");
        }
    }

    /// <summary>At the end of a run: too many undecided histories are a failure.</summary>
    public void CheckCoverage()
    {
        if (Undecided * 100 > Histories * MaxUndecidedPercent)
            Add($"{Undecided} of {Histories} histories are undecided; the limit is {MaxUndecidedPercent}%");
    }
}
