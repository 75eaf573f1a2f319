using Akka.Actor;
using Failover.Node;
using Failover.Node.Api;
using Failover.Node.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Failover.MultiNode;

/// <summary>A whole node in this process, put together as its program does it.</summary>
internal sealed record RunningNode(WebApplication App)
{
    public ActorSystem System { get; } = App.Services.GetRequiredService<Node.Membership.NodeSystem>().Actors;

    public INodeService Service { get; } = App.Services.GetRequiredService<INodeService>();

    public Uri Url { get; } = App.Services.GetRequiredService<HttpAddress>().Url;

    public Ending Ending => _host.Ending;

    private readonly NodeHost _host = App.Services.GetRequiredService<NodeHost>();

    /// <summary>A formation of one node.</summary>
    public static Task<RunningNode> StartAlone(
        string name,
        string data,
        Action<WebApplicationBuilder> configure,
        params string[] settings
    )
    {
        var remoting = FreePort.Take();
        string[] own =
        [
            $"failover.node = {name}",
            $"failover.voters = [{name}]",
            $"failover.data-dir = \"{data}\"",
            $"akka.remote.dot-netty.tcp.port = {remoting}",
            $"akka.cluster.seed-nodes = [\"akka.tcp://failover@127.0.0.1:{remoting}\"]",
            "akka.cluster.roles = [data, monitor]",
        ];
        return Start(configure, [.. Formation.Patient, .. own, .. settings]);
    }

    public static async Task<RunningNode> Start(
        Action<WebApplicationBuilder> configure,
        params IEnumerable<string> settings
    )
    {
        var builder = WebApplication.CreateSlimBuilder(
            new WebApplicationOptions { Args = ["--hostBuilder:reloadConfigOnChange=false"] }
        );
        builder.Logging.ClearProviders();
        builder.AddFailover(null, settings);
        configure(builder);
        var app = builder.Build();
        app.MapFailover();
        await app.StartAsync().ConfigureAwait(false);
        return new RunningNode(app);
    }
}
