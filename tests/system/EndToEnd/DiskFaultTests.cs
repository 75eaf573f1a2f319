using System.Net;

namespace Failover.EndToEnd;

/// <summary>The kernel refuses what a running node asks of its disk.</summary>
[Collection(StandardFormation.Name)]
[Trait("Tier", "Slow")]
public sealed class DiskFaultTests(StandardFormation standard)
{
    [StraceTheory]
    [InlineData("fdatasync", "EIO", "fdatasync of ")]
    [InlineData("pwrite64", "ENOSPC", "No space left on device")]
    public async Task A_primary_whose_disk_fails_gives_up_its_role_with_the_reason_stays_up_and_loses_nothing(
        string call,
        string error,
        string reason
    )
    {
        var (formation, before) = await standard.Whole();
        var failing = formation.Node(before.Primary()!);
        await using var writer = new SteadyWriter(formation.Node(Entry).Http);
        await writer.More(20, MaxWait);

        await using (await FailingCall.Begin(failing.Pid!.Value, call, $"error={error}"))
        {
            await writer.FirstAfter(before.Epoch(), MaxWait);
            await formation.Until(
                Entry,
                c => c.Primary() != failing.Name && c.Reported(failing.Name) == "failed",
                "the other one leads, and this one says that it failed",
                MaxWait
            );
            await writer.More(20, MaxWait);
            await GivesTheReason(formation, before.Epoch(), failing, reason);
        }

        // Its disk is well again, and still it takes no part: what it wrote may not be there.
        await writer.More(20, MaxWait);
        Assert.Equal("failed", (await formation.ClusterFrom(failing.Name))!.Value.Reported(failing.Name));

        formation.Kill(failing.Name);
        await formation.StartNode(failing.Name);
        await formation.Until(Entry, c => c.InSync().Length == 2, "in sync again", MaxWait);
        await writer.Stop();
        Assert.Equal(0, writer.Failures);
        Assert.Empty(writer.MissingFrom(await formation.StateOf("app1")));
        Assert.Empty(writer.MissingFrom(await formation.StateOf("app2")));
    }

    [StraceTheory]
    [InlineData("fdatasync")]
    public async Task A_primary_whose_disk_hangs_is_replaced_and_joins_again_when_the_disk_goes_on(string call)
    {
        var (formation, before) = await standard.Whole();
        var hanging = formation.Node(before.Primary()!);
        await using var writer = new SteadyWriter(formation.Node(Entry).Http);
        await writer.More(20, MaxWait);

        await using (await FailingCall.Begin(hanging.Pid!.Value, call, "delay_enter=60s"))
        {
            await writer.FirstAfter(before.Epoch(), MaxWait);
            await writer.More(20, MaxWait);
            var failover = Assert.Single(await formation.MovesAfter(before.Epoch()));
            Assert.Contains("its disk is not responding", $"{failover}", StringComparison.Ordinal);
        }

        await formation.Until(Entry, c => c.InSync().Length == 2, "in sync again", MaxWait);
        await writer.Stop();
        Assert.Equal(0, writer.Failures);
        Assert.Empty(writer.MissingFrom(await formation.StateOf("app1")));
        Assert.Empty(writer.MissingFrom(await formation.StateOf("app2")));
    }

    private static async Task GivesTheReason(LocalFormation formation, long epoch, RunningNode failing, string reason)
    {
        using var health = await formation.Http.GetAsync($"{failing.Http}/health");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, health.StatusCode);
        Assert.Contains(reason, await health.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        var failover = Assert.Single(await formation.MovesAfter(epoch));
        Assert.Contains($"{failing.Name} gave up its role", $"{failover}", StringComparison.Ordinal);
    }
}
