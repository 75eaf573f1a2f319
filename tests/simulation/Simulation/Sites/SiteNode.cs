using Failover.Core.Sites;
using Failover.Core.Voting;

namespace Failover.Simulation.Sites;

/// <summary>One run of a node's keeper, with settings of its own. The nodes of a site share its register.</summary>
internal sealed class SiteNode : ISiteHost
{
    private readonly SitesWorld _world;
    private readonly SiteMachine _site;
    private readonly SiteOptions _options;
    private readonly Guid _witness;
    private readonly SiteDriver _driver;

    /// <summary>The longest hold that the active site has had in this term. The coordinator forgets a hold once it has expired.</summary>
    private (long? Term, TimeSpan Silence) _longest;

    public SiteNode(SitesWorld world, SiteMachine site, SharedNodeStatus nodeStatus)
    {
        (_world, _site) = (world, site);
        (_options, _witness) = world.DrawSettings(site);
        world.Log($"a node of {site.Name} starts with {_options}, witness {_witness}");
        _driver = new SiteDriver(new SiteCoordinator(_options, Now), nodeStatus, this);
    }

    public SiteCoordinator Coordinator => _driver.Coordinator;

    public bool HasExited { get; set; }

    public Instant Now => _site.Now;

    public WallTime WallNow => _site.WallNow;

    public TimeSpan Timeout => _site.Timeout;

    public SiteReport Describe() =>
        _site.Report() with
        {
            IsFirst = _options.IsFirst,
            Witness = Coordinator.OwnWitness,
        };

    public SiteReport? Report() => _site.State is null ? null : Describe();

    public void Tell(VoterInput input) => _site.Tell(input);

    public void Tell(SiteInput input)
    {
        if (!HasExited)
            _driver.Tell(input);
    }

    /// <summary>Each beat is early enough.</summary>
    public void WakeSite(Instant at) { }

    public void Perform(SiteEffect effect)
    {
        var term = _site.State?.Site?.Term;
        _longest = (term, term == _longest.Term ? _longest.Silence.AtLeast(Coordinator.Silence) : Coordinator.Silence);
        switch (effect)
        {
            case SiteEffect.AskOther ask:
                var grant =
                    _site.State?.Site is { } site && site.Term == ask.Term
                        ? new Change.GrantSite(site.Name, site.Term, site.Pair)
                        {
                            Duration = _options.TakeoverAfter,
                            Witness = site.Witness,
                        }
                        : null;
                _world.Request<(SiteReport Report, long? Granted)>(
                    _site,
                    _site.Other,
                    answer => _site.Other.OnAsked(grant, (report, granted) => answer((report, granted))),
                    () => { },
                    got => Tell(new SiteInput.OtherAnswered(ask.AskedAt, got.Report, got.Granted))
                );
                break;
            case SiteEffect.Propose { Change: Change.TakeSite take }
                when take.Reason.Contains("unreachable", StringComparison.Ordinal):
                _world.CheckAutomaticTakeover(_site, _longest.Silence);
                break;
            case SiteEffect.ReadWitness read:
                AskWitness(read.AskedAt, null);
                break;
            case SiteEffect.WriteWitness write:
                AskWitness(write.AskedAt, write.Record);
                break;
        }
    }

    private void AskWitness(Instant askedAt, WitnessRecord? next) =>
        _world.AskWitness(_site, _witness, next, (newest, written) =>
            Tell(new SiteInput.WitnessAnswered(askedAt, newest, written))
        );
}
