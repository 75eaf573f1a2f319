using Failover.Node.Configuration;
using Microsoft.AspNetCore.Builder;

namespace Failover.Node.Tests.Configuration;

public sealed class NetworkExposureTests
{
    private const string Remoting = "akka.remote.dot-netty.tcp";
    private const string Exposed = $"{Remoting}.hostname=10.0.0.7";
    private const string Tls = $"{Remoting}.enable-ssl=on";
    private const string Token = "failover.http.auth-token=0123456789abcdef";
    private const string Secret = "failover.secret=0123456789abcdef";

    [Theory]
    [InlineData("failover.http.host", "failover.http.host=10.0.0.7", Secret)]
    [InlineData("failover.pbm.host", "failover.pbm.host=*", "failover.pbm.port=9110")]
    [InlineData("failover.redis.host", "failover.redis.host=::", "failover.redis.port=6380")]
    [InlineData("failover.probe.host", "failover.probe.host=0.0.0.0", Token)]
    [InlineData("open-application-ports", "failover.http.open-application-ports=on")]
    [InlineData("hostname", Exposed, Token)]
    [InlineData("hostname", Exposed, "failover.secret=\" \"")]
    [InlineData("hostname", Exposed, Tls, $"{Remoting}.ssl.require-mutual-authentication=off")]
    [InlineData("hostname", Exposed, Tls, $"{Remoting}.ssl.suppress-validation=on")]
    public void A_listener_beyond_loopback_needs_its_credential(string named, params string[] settings)
    {
        var refused = Assert.Throws<SettingsException>(() => NetworkExposure.Check(SettingsTests.Read(settings)));

        Assert.Contains(named, refused.Message, StringComparison.Ordinal);
        Assert.Contains("`failover init`", refused.Message, StringComparison.Ordinal);
        NetworkExposure.Check(SettingsTests.Read([.. settings, "failover.insecure=on"]));
    }

    [Theory]
    [InlineData("failover.http.host=localhost", "failover.probe.host=::1", $"{Remoting}.hostname=::1")]
    [InlineData("failover.redis.host=10.0.0.7", "failover.pbm.host=10.0.0.7")]
    [InlineData("failover.http.host=10.0.0.7", "failover.http.enabled=off")]
    [InlineData("failover.http.host=10.0.0.7", Token)]
    [InlineData(Exposed, Secret)]
    [InlineData(Exposed, Tls)]
    public void Protected_disabled_and_loopback_listeners_are_allowed(params string[] settings) =>
        Assert.Null(Record.Exception(() => NetworkExposure.Check(SettingsTests.Read(settings))));

    [Fact]
    public async Task An_open_node_does_not_start()
    {
        using var data = new TemporaryDirectory();
        var builder = WebApplication.CreateSlimBuilder();
        builder.AddFailover(
            null,
            "failover.node=a",
            "failover.voters=[a]",
            $"failover.data-dir={data.Path}",
            "akka.cluster.roles=[data]",
            Exposed
        );

        var refused = await Assert.ThrowsAsync<SettingsException>(async () =>
        {
            await using var app = builder.Build();
            await app.StartAsync();
        });

        Assert.Contains("open to the network", refused.Message, StringComparison.Ordinal);
    }
}
