using Akka.Actor;
using Failover.Node.Configuration;
using Failover.Node.Membership;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Hosting;

public sealed class DirectoryWatchTests
{
    [Fact]
    public async Task A_node_whose_data_directory_is_gone_says_so_and_ends()
    {
        var directory = Directory.CreateTempSubdirectory("failover-");
        var pid = Path.Combine(directory.FullName, "pid");
        await File.WriteAllTextAsync(pid, "");
        await File.WriteAllTextAsync(Path.Combine(directory.FullName, "votes"), "");
        var time = new FakeTimeProvider();
        using var system = ActorSystem.Create("test");
        await using var services = new ServiceCollection().AddSingleton(new NodeSystem(system)).BuildServiceProvider();
        var settings = NodeSettings.From(
            ConfigurationLoader.Load(
                null,
                [
                    "failover.node=n1",
                    "failover.voters=[n1]",
                    "akka.cluster.roles=[data]",
                    $"failover.data-dir={directory.FullName}",
                ]
            )
        );
        using var watch = new DirectoryWatch(settings, services, time, NullLogger<DirectoryWatch>.Instance);
        await watch.StartAsync(CancellationToken.None);
        // Somebody tidies up: all else is there.
        File.Delete(pid);
        watch.Look();
        Assert.False(watch.IsGone);
        Assert.Null(watch.Problem);

        directory.Delete(recursive: true);
        time.Advance(TimeSpan.FromSeconds(1));

        await system.WhenTerminated.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Contains(directory.FullName, watch.Problem, StringComparison.Ordinal);
    }
}
