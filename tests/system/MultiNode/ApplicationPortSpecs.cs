using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;

namespace Failover.MultiNode;

/// <summary><c>ASPNETCORE_HTTP_PORTS</c>, which ASP.NET's container images set.</summary>
public sealed class ApplicationPortSpecs : IDisposable
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("failover-");
    private readonly int[] _ports = [FreePort.Take(), FreePort.Take()];

    public void Dispose() => _data.Delete(recursive: true);

    [Fact]
    public async Task The_application_listens_on_them_and_the_node_keeps_its_own_port()
    {
        var node = await Start(_ => { });
        await using var app = node.App;

        Assert.Equal(_ports.Append(node.Url.Port).Order(), PortsOf(app));
    }

    [Fact]
    public async Task Without_a_token_they_refuse_the_callers_that_the_nodes_own_port_serves()
    {
        var node = await Start(_ => { });
        await using var app = node.App;
        using var http = new HttpClient { DefaultRequestHeaders = { { "X-Forwarded-For", "203.0.113.7" } } };

        using var open = await http.GetAsync($"http://127.0.0.1:{node.Url.Port}/config");
        using var closed = await http.GetAsync($"http://127.0.0.1:{_ports[0]}/config");

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.Forbidden), (open.StatusCode, closed.StatusCode));
    }

    [Fact]
    public async Task One_of_them_may_be_the_port_of_the_node()
    {
        await using var app = (await Start(_ => { }, $"failover.http.port = {_ports[0]}")).App;

        Assert.Equal(_ports.Order(), PortsOf(app));
    }

    [Theory]
    [InlineData("urls")]
    [InlineData("Kestrel:Endpoints:Web:Url")]
    [InlineData("code")]
    public async Task Other_endpoints_of_the_application_take_precedence(string source)
    {
        var node = await Start(program =>
        {
            if (source == "code")
                program.WebHost.ConfigureKestrel(server => server.Listen(IPAddress.Loopback, _ports[0]));
            else
                program.Configuration[source] = $"http://127.0.0.1:{_ports[0]}";
        });
        await using var app = node.App;

        Assert.Equal([_ports[0]], PortsOf(app).Intersect(_ports));
    }

    [Fact]
    public async Task A_standalone_node_ignores_them()
    {
        var node = await Start(program => program.Environment.ApplicationName = "Failover.Node");
        await using var app = node.App;

        Assert.Equal([node.Url.Port], PortsOf(app));
    }

    private static IEnumerable<int> PortsOf(WebApplication app) => app.Urls.Select(url => new Uri(url).Port).Order();

    private Task<RunningNode> Start(Action<WebApplicationBuilder> configure, params string[] settings) =>
        SingleNode.Start(
            "app1",
            _data.FullName,
            program =>
            {
                program.Configuration[WebHostDefaults.HttpPortsKey] = string.Join(';', _ports);
                configure(program);
            },
            settings
        );
}
