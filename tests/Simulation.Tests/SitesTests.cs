using Failover.Simulation.Sites;

namespace Failover.Simulation.Tests;

public sealed class SitesTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(47)]
    [InlineData(307)]
    [InlineData(728)]
    [InlineData(737)]
    public void Of_two_sites_one_is_active(ulong seed) => Assert.Null(SitesCampaign.Run(seed, null).Violation);

    [Theory]
    [Trait("Tier", "Slow")]
    [InlineData("ignore-site-grant")]
    [InlineData("forget-term")]
    [InlineData("drop-tail")]
    [InlineData("forget-longer-hold")]
    [InlineData("ignore-witness-holds")]
    [InlineData("ignore-register-holds")]
    [InlineData("trust-first")]
    [InlineData("trust-name")]
    [InlineData("trust-no-witness")]
    [InlineData("any-witness")]
    [InlineData("switch-witness-early")]
    public void A_mistake_is_noticed(string mutant) =>
        Assert.Contains(Enumerable.Range(1, 100), seed => SitesCampaign.Run((ulong)seed, mutant).Violation is not null);
}
