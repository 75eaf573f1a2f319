using Failover.Core.Sites;

namespace Failover.Simulation.Sites;

/// <summary>Settings per node and per restart, and restores. They have a random stream of their own.</summary>
internal sealed partial class SitesWorld
{
    private static readonly Guid DefaultWitness = new("00000000-0000-0000-0000-000000000001");
    private static readonly Guid OtherWitness = new("00000000-0000-0000-0000-000000000002");

    private readonly Dictionary<Guid, List<WitnessRecord>> _witnesses = new()
    {
        [DefaultWitness] = [WitnessRecord.None with { Witness = DefaultWitness }],
        [OtherWitness] = [WitnessRecord.None with { Witness = OtherWitness }],
    };
    private bool _isCorrected;

    public SeededRandom SettingsRandom { get; }

    public (SiteOptions Options, Guid Witness) DrawSettings(SiteMachine site)
    {
        var (options, random) = (Scenario.OptionsOf(site.Name), SettingsRandom);
        if (!Scenario.MixesSettings || _isCorrected)
            return (options, DefaultWitness);
        var witness = Scenario.MixesWitnesses
            ? random.Pick([DefaultWitness, DefaultWitness, OtherWitness, Guid.Empty])
            : DefaultWitness;
        // Before a site has joined, a wrong name or `first` keeps the pair from forming.
        if (site.Run > 1 && site.State?.Site is not null)
            options = options with { IsFirst = random.Chance(0.5), Name = random.Pick([site.Name, site.Other.Name]) };
        options = options with
        {
            TakeoverAfter = TimeSpan.FromSeconds(random.Pick([1, 1, 2, 5])),
            HasWitness = witness != Guid.Empty,
            IsAutomatic = witness != Guid.Empty && random.Chance(0.8),
        };
        return (options, witness);
    }

    /// <summary>The active site may not learn of the proposal for a while.</summary>
    public void OnWitnessProposed()
    {
        if (Now < SitesScenario.FaultsEnd && SettingsRandom.Chance(0.5))
            Cut([("a", "b"), ("b", "a")], TimeSpan.FromSeconds(8));
    }

    /// <summary>
    /// The active site loses the witness and the other site one after the other, so that the holds of only one of them protect it.
    /// </summary>
    private void PlanIsolations()
    {
        At(TimeSpan.FromSeconds(6), Isolate);
        At(TimeSpan.FromSeconds(24), Isolate);

        void Isolate()
        {
            var site = _b.IsHeld ? _b : _a;
            var (first, second) = SettingsRandom.Chance(0.5) ? (Witness, site.Other.Name) : (site.Other.Name, Witness);
            Cut([(site.Name, first), (first, site.Name)], TimeSpan.FromSeconds(10));
            At(TimeSpan.FromSeconds(4), () => Cut([(site.Name, second), (second, site.Name)], TimeSpan.FromSeconds(6)));
        }
    }

    private void PlanRestartsAndRestores()
    {
        Plan("NodeRestart", Scenario.NodeRestarts, site => site.RestartSecondNode());
        Plan("Restore", Scenario.Restores, site => site.Restore(RestoredEpochs.At(site.WallNow)));

        void Plan(string kind, int count, Action<SiteMachine> happens)
        {
            for (var i = 0; i < count; i++)
                PlanFault(kind, SitesScenario.FaultsEnd * SettingsRandom.Unit(), Attempt);

            string? Attempt(SiteMachine site)
            {
                if (!site.IsUp)
                    return "the site is down";
                happens(site);
                return null;
            }
        }
    }

    /// <summary>All nodes restart with equal settings.</summary>
    private void CorrectSettings()
    {
        _isCorrected = true;
        foreach (var site in Sites.Where(s => s.IsUp && (Scenario.MixesSettings || s.IsOlderRelease)))
            site.Crash();
    }
}
