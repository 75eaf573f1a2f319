namespace Failover.EndToEnd;

/// <summary>A node that the others take out of the cluster, although it lives, comes back by itself.</summary>
[Collection(StandardFormation.Name)]
public sealed class RemovalTests(StandardFormation standard)
{
    [Fact]
    public async Task A_primary_that_is_declared_down_is_a_member_again_in_the_same_process_with_its_data()
    {
        var (formation, before) = await standard.Whole();
        var primary = before.Primary()!;
        var process = formation.Node(primary).Pid;
        await using var writer = new SteadyWriter(formation.Node(Entry).Http);
        await writer.More(20, MaxWait);

        using var down = await formation.Http.PostAsync(
            $"{formation.Node(Entry).Http}/members/{primary}/down",
            content: null
        );
        down.EnsureSuccessStatusCode();
        await writer.FirstAfter(before.Epoch(), MaxWait);
        await formation.Until(
            Entry,
            c => c.AllAreMembers() && c.InSync().Length == 2 && c.Reported(primary) == "standby",
            $"{primary} is a member again",
            MaxWait
        );
        await writer.Stop();

        Assert.Equal(0, writer.Failures);
        Assert.Empty(writer.MissingFrom(await formation.StateOf(primary)));
        Assert.Equal(process, formation.Node(primary).Pid);
        Assert.Contains("restarting to rejoin", formation.LogOf(primary), StringComparison.Ordinal);
    }
}
