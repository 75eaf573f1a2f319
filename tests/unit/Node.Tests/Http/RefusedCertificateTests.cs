using System.Net;
using Failover.Client;
using Failover.Core.Sites;
using Failover.Messages;
using Failover.Node.Configuration;
using Failover.Node.Sites;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;

namespace Failover.Node.Tests.Http;

/// <summary>HTTP clients say why they refuse a server's certificate.</summary>
public sealed class RefusedCertificateTests : IAsyncLifetime
{
    private const string Reason = "its certificate was issued by 'a stranger', which is not trusted";

    private readonly TestCertificates _certificates = new("a stranger");
    private WebApplication _server = null!;

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder
            .WebHost.UseKestrelHttpsConfiguration()
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(IPAddress.Loopback, 0, port =>
                    port.UseHttps(_certificates.Pkcs12(), TestCertificates.Password)
                )
            );
        _server = builder.Build();
        await _server.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _certificates.Dispose();
    }

    [Fact]
    public async Task The_client_reports_the_reason()
    {
        using var client = new FailoverClient(
            new FailoverClientOptions
            {
                Nodes = [_server.Urls.Single()],
                Timeout = TimeSpan.FromSeconds(3),
                Handler = new SocketsHttpHandler { SslOptions = CertificateCheck.Of(null).ForClient() },
            }
        );

        var refused = await Assert.ThrowsAnyAsync<MapException>(() => client.GetAsync<string>("color"));

        Assert.Contains(Reason, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_following_site_reports_the_reason()
    {
        var options = new SiteOptions
        {
            Name = "west",
            IsFirst = false,
            HasWitness = false,
            IsAutomatic = false,
            TakeoverAfter = TimeSpan.FromMinutes(5),
        };
        using var site = new OtherSite(new SiteSettings(options, [new Uri(_server.Urls.Single())], "", null));

        var refused = await Assert.ThrowsAsync<HttpRequestException>(() => site.Ask(null));

        Assert.Contains(Reason, refused.Message, StringComparison.Ordinal);
    }
}
