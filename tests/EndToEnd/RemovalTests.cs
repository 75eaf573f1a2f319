namespace Failover.EndToEnd;

/// <summary>A node that the others take out of the cluster, although it lives, comes back by itself.</summary>
[Collection(UsualFormation.Name)]
public sealed class RemovalTests(UsualFormation usual)
{
    [Fact]
    public async Task A_primary_that_is_declared_down_is_a_member_again_in_the_same_process_with_its_data()
    {
        var (formation, before) = await usual.Whole();
        var primary = before.Primary()!;
        var process = formation.Node(primary).Pid;
        await using var writer = new SteadyWriter(formation.Node(Entry).Http);
        await writer.More(20, Patience);

        using var down = await formation.Http.PostAsync(
            $"{formation.Node(Entry).Http}/members/{primary}/down",
            content: null
        );
        down.EnsureSuccessStatusCode();
        await writer.FirstAfter(before.Epoch(), Patience);
        await formation.Until(
            Entry,
            c => c.AllAreMembers() && c.InSync().Length == 2 && c.Reported(primary) == "standby",
            $"{primary} is a member again",
            Patience
        );
        await writer.Stop();

        Assert.Equal(0, writer.Failures);
        Assert.Empty(writer.MissingFrom(await formation.StateOf(primary)));
        Assert.Equal(process, formation.Node(primary).Pid);
        Assert.Contains("restarting to rejoin", formation.LogOf(primary), StringComparison.Ordinal);
    }
}
