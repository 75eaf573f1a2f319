using Failover.Core.Membership;

namespace Failover.MultiNode;

/// <summary>Nodes that know addresses of a formation which is not theirs, and bear the same names.</summary>
public sealed class ForeignNodeSpecs : MultiNodeSpec
{
    [Fact]
    public async Task Two_formations_whose_nodes_have_the_same_names_refuse_each_other_and_keep_their_data()
    {
        await using var first = await StartFormation();
        await first.Put("app1", "whose", "1");

        // As it was founded before somebody copied the line: a new one would rather wait for its names.
        await using var second = await StartFormation();
        await second.Put("app1", "whose", "2");
        await second.Stop("app2");
        second.Plan = second.Plan.With(second.SeedsWith(first.AddressOf("app1")));
        await second.Start("app2");
        await second.AwaitInSync();

        await AwaitAssertAsync(() => Assert.Contains(first.AlarmsOf("app1"), a => a.Contains("refuses app2")));
        await AwaitAssertAsync(() => Assert.Contains(second.AlarmsOf("app2"), a => a.Contains("is refused by app1")));
        Assert.Empty(first["app1"].Service.Current.Problems);
        Assert.Equal("1", await first.Get("app2", "whose"));
        Assert.Equal("2", await second.Get("app2", "whose"));
    }

    [Fact]
    public async Task A_second_node_with_a_name_in_use_stays_out_and_says_where_the_first_one_is()
    {
        await using var formation = await StartFormation();

        var twin = await formation.StartTwin("app1");
        await using (twin.App)
        {
            await AwaitAssertAsync(() =>
                Assert.Contains(twin.Service.Current.Problems, p =>
                    p.Contains($"the name app1 is in use by the node at {formation.AddressOf("app1")}")
                )
            );
            await formation.Put("app2", "still", "here");
            Assert.Null(twin.Service.Current.Formation);
            Assert.Empty(formation["app1"].Service.Current.Problems);
            await twin.App.StopAsync();
        }

        Assert.Equal("here", await formation.Get("app1", "still"));
    }

    [Fact]
    public async Task A_formation_that_is_founded_by_this_release_is_at_its_level()
    {
        await using var formation = await StartFormation();

        Assert.Equal(ProtocolLevel.Newest, formation.State.Level);
    }
}
