using System.Text;
using Failover.Node.Configuration;
using Microsoft.Extensions.Configuration;

namespace Failover.Node.Tests.Configuration;

public sealed class HostSettingsTests
{
    [Fact]
    public void A_node_is_configured_where_its_program_is()
    {
        var json = """
            {
              "Logging": { "LogLevel": { "Default": "Warning" } },
              "Failover": { "node": "app1", "voters": ["app1", "app2"], "http": { "port": 8081 } },
              "akka": { "remote.dot-netty.tcp": { "enable-ssl": true } }
            }
            """;
        var configuration = new ConfigurationBuilder()
            .AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(json)))
            .AddCommandLine(["--FAILOVER:NODE=app2"])
            .Build();

        Assert.Equal(
            [
                "failover.http.port=8081",
                "failover.node=app2",
                """failover.voters=["app1", "app2"]""",
                "akka.remote.dot-netty.tcp.enable-ssl=true",
            ],
            HostSettings.In(configuration)
        );
    }
}
