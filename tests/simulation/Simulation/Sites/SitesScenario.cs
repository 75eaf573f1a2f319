using Failover.Core.Sites;

namespace Failover.Simulation.Sites;

internal enum SiteFault
{
    /// <summary>Messages are lost on one way between two of the three places.</summary>
    CutOneWay,

    /// <summary>One of the three places reaches nobody.</summary>
    CutOff,
    Crash,
    CrashBoth,
    HandOver,
    TakeOver,
}

/// <summary>All that distinguishes one run from another.</summary>
internal sealed record SitesScenario(
    ulong Seed,
    double RateOfA,
    double RateOfB,
    int RetainedEntries,
    bool IsAutomatic,
    ImmutableArray<(TimeSpan At, SiteFault Fault, TimeSpan For)> Faults
)
{
    public static readonly TimeSpan TakeoverAfter = TimeSpan.FromSeconds(2);
    public static readonly TimeSpan FaultsEnd = TimeSpan.FromSeconds(30);

    /// <summary>Each node draws its own settings at every start, and the active site is isolated twice.</summary>
    public bool MixesSettings { get; init; }

    /// <summary>With <see cref="MixesSettings"/>, a node may also have another witness or none.</summary>
    public bool MixesWitnesses { get; init; }

    /// <summary>With <see cref="MixesSettings"/>, how often a site's second node restarts.</summary>
    public int NodeRestarts { get; init; }

    /// <summary>Each site runs an older release until its first restart.</summary>
    public bool IsUpgrade { get; init; }

    public int Restores { get; init; }

    public static SitesScenario WithOutages(ulong seed, SeededRandom random)
    {
        var faults = ImmutableArray.CreateBuilder<(TimeSpan, SiteFault, TimeSpan)>();
        var often = random.Between(0.5, 8);
        for (var at = TimeSpan.FromSeconds(2); at < FaultsEnd; at += TimeSpan.FromSeconds(random.Between(0.05, often)))
            faults.Add((at, random.Pick(Enum.GetValues<SiteFault>()), TimeSpan.FromSeconds(random.Between(0.05, 8))));
        return new SitesScenario(
            seed,
            random.Between(0.976, 1.024),
            random.Between(0.976, 1.024),
            random.Pick([5, 100, 50_000]),
            random.Chance(0.8),
            faults.ToImmutable()
        );
    }

    public SiteOptions OptionsOf(string site) =>
        new()
        {
            Name = site,
            IsFirst = site == "a",
            HasWitness = true,
            IsAutomatic = IsAutomatic,
            TakeoverAfter = TakeoverAfter,
        };
}
