namespace Failover.Simulation.Searching;

/// <summary>A named recipe that turns a seed into a run.</summary>
internal abstract class Profile(string name, string description)
{
    public string Name => name;

    public string Description => description;

    /// <summary>How many seeds it gets in each cycle through the profiles.</summary>
    public int Weight { get; init; } = 1;

    /// <summary>The command-line options that select it.</summary>
    public abstract string Options { get; }

    /// <summary>The profile of a seed. Consecutive seeds cycle through <paramref name="profiles"/>.</summary>
    public static Profile Of(ulong seed, IReadOnlyList<Profile> profiles)
    {
        Profile[] cycle = [.. profiles.SelectMany(profile => Enumerable.Repeat(profile, profile.Weight))];
        return cycle[seed % (ulong)cycle.Length];
    }

    public abstract Outcome Run(ulong seed, string? mutant);

    /// <summary>The faults that are needed for a violation, as lines of text.</summary>
    public abstract IEnumerable<string> Explain(ulong seed, string? mutant, Outcome outcome);

    /// <summary>Runs a seed and prints every step.</summary>
    public abstract Outcome Replay(ulong seed, string? mutant, TextWriter output);
}
