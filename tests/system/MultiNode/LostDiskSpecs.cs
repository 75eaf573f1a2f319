using Failover.Core.Voting;
using Failover.Node.Api;

namespace Failover.MultiNode;

/// <summary>A formation that may have lost data waits for an operator, and says why.</summary>
public sealed class LostDiskSpecs : MultiNodeSpec
{
    [Fact]
    public async Task An_empty_majority_bootstraps_only_on_command()
    {
        await using var formation = await StartFormation();
        await formation.Put("app1", "k", "1");
        await Task.WhenAll(formation.Names.Select(formation.Kill));
        string[] emptied = ["monitor1", "app1"];
        Array.ForEach(emptied, formation.LoseDisk);

        await Task.WhenAll(emptied.Select(formation.Start));

        const string waiting = "and app2 is unreachable; start app2, or run `failover bootstrap`";
        await AwaitAssertAsync(() =>
            Assert.Contains(formation["app1"].Service.Current.Problems, p =>
                p.Contains(waiting, StringComparison.Ordinal)
            )
        );
        await AwaitConditionAsync("the command bootstraps", async () =>
            (await formation.Operate("app1", new Operation.Bootstrap())).Refusal is null
        );
        Assert.Null(await formation.Get("app1", "k"));
        Assert.Equal(
            "the formation already exists",
            (await formation.Operate("app1", new Operation.Bootstrap())).Refusal?.Detail
        );
    }

    [Fact]
    public async Task The_only_log_is_not_served_if_it_lost_its_end_after_a_graceful_stop()
    {
        await using var formation = await StartFormation();
        var (primary, standby) = (formation.Primary, formation.Standby);
        await formation.Stop(standby);
        await formation.Put(primary, "kept", "1");
        await formation.Put(primary, "lost", "\"the last write\"");
        await formation.Stop(primary);
        var log = Directory.GetFiles(Path.Combine(formation.DirectoryOf(primary), "store"), "*.segment").Max()!;
        var bytes = await File.ReadAllBytesAsync(log);
        await File.WriteAllBytesAsync(log, bytes[..bytes.AsSpan().IndexOf("the last write"u8)]);

        await formation.StartAll();

        await AwaitAssertAsync(() =>
            Assert.Equal(
                OutageCause.DataLost,
                Assert.Single(formation[primary].Service.Current.Outages).Diagnosis.Cause
            )
        );
        Assert.Null(
            (await formation.Operate(primary, new Operation.ForceFailover(null, AcceptDataLoss: true))).Refusal
        );
        Assert.Equal(("1", null), (await formation.Get(primary, "kept"), await formation.Get(primary, "lost")));
    }
}
