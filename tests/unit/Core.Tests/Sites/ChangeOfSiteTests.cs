using Failover.Core.Membership;
using Failover.Core.Sites;

namespace Failover.Core.Tests.Sites;

public sealed class ChangeOfSiteTests
{
    private static readonly FormationState Following = State(5, ViewOf(3, ReplicaA, ReplicaB)) with
    {
        Site = new SiteState("b", 1, "a", Formation, Grants: 7),
    };

    [Fact]
    public void Time_is_granted_to_the_active_site()
    {
        Assert.Equal(8, Applied(new Change.GrantSite("a", 1, Formation))!.Grants);
    }

    [Fact]
    public void Nothing_is_granted_for_a_term_that_is_over()
    {
        Assert.Null(Applied(new Change.GrantSite("a", 0, Formation)));
    }

    [Fact]
    public void Nothing_is_granted_to_a_site_that_was_founded_anew()
    {
        Assert.Null(Applied(new Change.GrantSite("a", 1, new FormationId(Guid.Empty))));
    }

    [Fact]
    public void A_takeover_is_void_once_the_other_site_was_granted_more_time()
    {
        Assert.Null(Applied(new Change.TakeSite(2, IfGrants: 6, "silent")));
        Assert.True(Applied(new Change.TakeSite(2, IfGrants: 7, "silent"))!.IsActive);
    }

    [Fact]
    public void Every_term_has_epochs_of_its_own()
    {
        var active = Assert.IsType<ChangeResult.Next>(Change(Following, new Change.TakeSite(2, null, "ordered"))).State;
        var begun = Change(active, new Change.BeginEpoch(P0, new(3), Alone: false));

        var view = Assert.IsType<ChangeResult.Next>(begun).State.ViewOf(P0)!;
        Assert.Equal((new Epoch(2_000_001), false), (view.Epoch, view.Follows));
    }

    private static FormationState Next(FormationState state, Change change) =>
        Assert.IsType<ChangeResult.Next>(Change(state, change)).State;

    private static SiteState? Applied(Change change) => (Change(Following, change) as ChangeResult.Next)?.State.Site;

    private static ChangeResult Change(FormationState state, Change change) => change.ApplyTo(state, SignedByM);
}
