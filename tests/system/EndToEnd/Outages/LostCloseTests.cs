namespace Failover.EndToEnd.Outages;

/// <summary>A process exits, and the other nodes never see its data connections close.</summary>
[Trait("Tier", "Slow")]
public sealed class LostCloseTests
{
    [Fact]
    public async Task The_next_process_joins_without_waiting_for_the_old_connections_to_time_out()
    {
        await using var formation = await LocalFormation.Start(
            "--set",
            "akka.remote.transport-failure-detector.acceptable-heartbeat-pause=10m"
        );
        var timeout = TimeSpan.FromMinutes(1);
        var standby = (await formation.Whole(timeout)).Primary() == "app1" ? "app2" : "app1";

        using var cut = DataLinks.Cut(formation, standby);
        formation.Kill(standby);
        await formation.StartNode(standby);

        var cluster = await formation.Until(
            standby,
            c => c.AllAreMembers() && c.Serves() && c.InSync().Length == 2,
            "the restarted node is in sync",
            timeout
        );
        Assert.Contains(standby, cluster.InSync());
    }
}
