using Akka.Actor;
using Failover.Messages;
using Failover.Node.Configuration;
using Failover.Node.Hosting;
using Failover.Node.Metrics;
using Failover.Node.Services;
using Failover.Node.Tests.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

namespace Failover.Node.Tests.Hosting;

public sealed class NodeActorsTests : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly string _directory = Directory.CreateTempSubdirectory("failover-").FullName;
    private readonly NodeSettings _settings;
    private readonly NodeDirectory _disk;
    private readonly ActorSystem _system;

    public NodeActorsTests()
    {
        _settings = SettingsTests.Read(
            $"failover.data-dir = {_directory}",
            "failover.voters = [app1]",
            "akka.loglevel = OFF"
        );
        _disk = NodeDirectory.Open(_settings.DataDirectory, _settings.Node, TimeProvider.System);
        _system = ActorSystem.Create(ActorNames.System, _settings.Config);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _system.Terminate();
        _disk.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task No_peer_is_admitted_before_the_heartbeat_actor_subscribes_or_it_would_never_be_dialed()
    {
        using var busy = new ManualResetEventSlim();
        LoopDispatcher.LoopOf(_system).Post(() => busy.Wait(Timeout));
        var metrics = new FailoverMetrics(new MetricsRegistry());
        var services = new PrimaryServices([], null!, TimeProvider.System, NullLogger<PrimaryServices>.Instance);
        using var actors = new NodeActors(_settings, _disk, _system, metrics, services, NullLoggerFactory.Instance);

        var announced = actors.Announcer.AnnounceStart(new Uri("http://127.0.0.1:1"), CancellationToken.None);
        Assert.False(announced.IsCompleted);
        Assert.Empty(actors.Context.Directory.Nodes);

        busy.Set();
        await announced.WaitAsync(Timeout);
    }
}
