using static System.FormattableString;

namespace Failover.Simulation.Checks;

/// <summary>The planned and the skipped faults and checks of one or more runs.</summary>
internal sealed class Coverage
{
    /// <summary>One for each run that searches for a linearization.</summary>
    public Tally Histories { get; } = new("undecided histories", limit: 0.005);

    public Tally Faults { get; } = new("skipped faults", limit: 0.1);

    public Tally ProgressChecks { get; } = new("skipped progress checks", limit: 0.03);

    /// <summary>The replies to clients. An exempt one is left out of the history.</summary>
    public Tally Replies { get; } = new("exempt replies", limit: 0.05, isClustered: true);

    public IReadOnlyList<Tally> Tallies => [Histories, Faults, ProgressChecks, Replies];

    public void Add(Coverage other)
    {
        foreach (var (sum, part) in Tallies.Zip(other.Tallies))
            sum.Add(part);
    }
}

/// <summary>Counts the planned items of one kind, and the skipped ones by reason.</summary>
/// <param name="limit">The share that a search may skip.</param>
/// <param name="isClustered">One event in a run skips many items, so the runs are independent but the items are not.</param>
internal sealed class Tally(string name, double limit, bool isClustered = false)
{
    private readonly Dictionary<string, long> _reasons = [];

    /// <summary>The sum of the squares of each added run's skipped items. Null in the tally of a single run.</summary>
    private double? _squares;

    public string Name => name;

    public long Planned { get; private set; }

    public long Skipped => _reasons.Values.Sum();

    public IReadOnlyDictionary<string, long> Reasons => _reasons;

    /// <summary>The limit's share plus four standard deviations, so that a short search does not fail by chance.</summary>
    public long Allowed => (long)((Planned * limit) + (4 * Math.Sqrt(Planned * limit * ClusterSize)));

    public bool ExceedsLimit => Skipped > Allowed;

    private double Squares => _squares ?? (double)Skipped * Skipped;

    /// <summary>The factor by which clustering multiplies the variance of the count.</summary>
    private double ClusterSize => isClustered && Skipped > 0 ? Squares / Skipped : 1;

    public void Plan(int count = 1) => Planned += count;

    public void Skip(string reason, long count = 1) => _reasons[reason] = _reasons.GetValueOrDefault(reason) + count;

    public void Add(Tally other)
    {
        _squares = Squares + other.Squares;
        Planned += other.Planned;
        foreach (var (reason, count) in other._reasons)
            Skip(reason, count);
    }

    public void Print(TextWriter output)
    {
        var percent = 100.0 * Skipped / Math.Max(1, Planned);
        output.WriteLine(
            Invariant($"{name}: {Skipped} of {Planned} ({percent:0.0}%; the limit of {limit * 100}% allows {Allowed})")
        );
        foreach (var (reason, count) in _reasons.OrderByDescending(r => r.Value).ThenBy(r => r.Key))
            output.WriteLine(Invariant($"{count, 8} {reason}"));
    }
}
