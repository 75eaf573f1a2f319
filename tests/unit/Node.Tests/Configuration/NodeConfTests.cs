using Failover.Node.Configuration;

namespace Failover.Node.Tests.Configuration;

public sealed class NodeConfTests
{
    [Fact]
    public void The_configuration_of_three_equal_machines_takes_name_and_address_from_the_environment()
    {
        Environment.SetEnvironmentVariable("FAILOVER_NODE", "node-1");
        Environment.SetEnvironmentVariable("FAILOVER_ADDRESS", "10.0.0.11");

        var config = ConfigurationLoader.Load(Path.Combine(AppContext.BaseDirectory, "hocon", "node.conf"), []);

        Assert.Equal("node-1", config.GetString("failover.node"));
        Assert.Equal("10.0.0.11", config.GetString("failover.probe.host"));
        Assert.Equal("10.0.0.11", config.GetString("akka.remote.dot-netty.tcp.hostname"));
        Assert.Equal(["data", "monitor"], config.GetStringList("akka.cluster.roles"));
    }
}
