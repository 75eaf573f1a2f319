using Failover.Simulation.Sites;

namespace Failover.Simulation.Tests;

/// <summary>The random search on two sites. Every assertion here holds for any seed.</summary>
public sealed class SitesTests
{
    public static TheoryData<string> ProfileNames => [.. SitesProfiles.All.Select(profile => profile.Name)];

    [Theory]
    [MemberData(nameof(ProfileNames))]
    public void A_profile_runs_without_a_violation_and_takes_the_same_steps_every_time(string name)
    {
        var profile = SitesProfiles.All.Single(p => p.Name == name);

        var (first, second) = (profile.Run(seed: 1, mutant: null), profile.Run(seed: 1, mutant: null));

        Assert.Null(first.What);
        Assert.True(first.Acknowledged > 0);
        Assert.Equal(first with { Coverage = second.Coverage }, second);
    }
}
