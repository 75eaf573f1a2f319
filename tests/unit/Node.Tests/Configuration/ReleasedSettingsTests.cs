using Failover.Node.Configuration;

namespace Failover.Node.Tests.Configuration;

/// <summary>Settings in files that were written for an earlier release.</summary>
public sealed class ReleasedSettingsTests
{
    [Fact]
    public void A_node_without_HTTP_is_out_of_reach_for_other_machines()
    {
        var settings = Read("failover.http={enabled=off, host=\"0.0.0.0\", port=8080}");

        Assert.Equal(
            ("127.0.0.1", "127.0.0.1", 0),
            (settings.Http.Host, settings.Http.AnnouncedHost, settings.Http.Port)
        );
    }

    [Fact]
    public void The_port_of_pbm_is_a_second_one_for_HTTP()
    {
        var settings = Read("failover.pbm.port=9110", "failover.pbm.host=localhost");

        Assert.Equal(("localhost", 9110), (settings.PbmHost, settings.PbmPort));
    }

    [Fact]
    public void A_file_for_containers_puts_addresses_together_from_the_environment()
    {
        Environment.SetEnvironmentVariable("FAILOVER_SEED_0", "monitor-0.failover");
        Environment.SetEnvironmentVariable("FAILOVER_ROLE", "monitor");
        var file = Path.GetTempFileName();
        File.WriteAllText(
            file,
            """
            failover { node = monitor-0, voters = ["monitor-0"], data-dir = "/data", http { host = "10.0.0.1", port = 8080 } }
            akka.cluster {
              roles = [${FAILOVER_ROLE}]
              seed-nodes = [
                "akka.tcp://failover@"${FAILOVER_SEED_0}":4053"
              ]
            }
            """
        );

        var settings = NodeSettings.From(ConfigurationLoader.Load(file, []));

        File.Delete(file);
        Assert.True(settings is { HasData: false, MayMonitor: true });
        Assert.Equal(
            ["akka.tcp://failover@monitor-0.failover:4053"],
            settings.Config.GetStringList("akka.cluster.seed-nodes")
        );
    }

    private static NodeSettings Read(params string[] settings) =>
        NodeSettings.From(
            ConfigurationLoader.Load(
                null,
                [
                    "failover.node=app1",
                    "failover.voters=[app1]",
                    "failover.data-dir=data",
                    "akka.cluster.roles=[data]",
                    .. settings,
                ]
            )
        );
}
