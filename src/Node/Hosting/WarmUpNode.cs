using Akka.Actor;
using Failover.Node.Http;
using Failover.Node.Membership;

namespace Failover.Node.Hosting;

/// <summary>One node of a <see cref="WarmUpFormation"/>.</summary>
/// <remarks>
/// No part of it may outlive the warm-up. A node that shuts down sets the deadline of the <see cref="ShutdownWatchdog"/>, which would then
/// terminate the real node.
/// </remarks>
internal sealed class WarmUpNode : IAsyncDisposable
{
    private readonly WebApplication _host;
    private ActorSystem? _system;

    private WarmUpNode(string[] settings)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore();
        builder
            .Services.AddRoutingCore()
            .AddSingleton<IHostLifetime, NestedHostLifetime>()
            .AddNode(new EmbeddedSettings(builder, file: null, settings));
        _host = builder.Build();
        _host.MapHttpInterface("", Settings.Http.BodyBytes);
    }

    public int HttpPort => _host.Services.GetRequiredService<HttpAddress>().Url.Port;

    public int RedisPort => Settings.Redis.Port;

    private NodeSettings Settings => _host.Services.GetRequiredService<NodeSettings>();

    /// <summary>Starts a node. On failure, it first stops the parts that have started.</summary>
    public static async Task<WarmUpNode> Start(params string[] settings)
    {
        var node = new WarmUpNode(settings);
        try
        {
            node._system = node._host.Services.GetRequiredService<NodeSystem>().Actors;
            await node._host.StartAsync();
            return node;
        }
        catch
        {
            await node.Release();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await _host.StopAsync();
        }
        finally
        {
            await Release();
        }
    }

    private async Task Release()
    {
        await using (_host)
        {
            // Disposing the host does not wait for the actors.
            if (_system is not null)
                await CoordinatedShutdown.Get(_system).Run(CoordinatedShutdown.ClrExitReason.Instance);
        }
    }
}
