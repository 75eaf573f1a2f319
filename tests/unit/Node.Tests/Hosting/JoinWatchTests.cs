using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Cluster;
using Failover.Node.Hosting;

namespace Failover.Node.Tests.Hosting;

/// <summary>No member gossips here: only the one that welcomes a node knows of it.</summary>
/// <remarks>Nor does the leader act. If it moved a welcoming node to Up, that node would count as a member that has seen the join.</remarks>
[Trait("Tier", "Slow")]
public sealed class JoinWatchTests : IAsyncLifetime
{
    private const string Settings = """
        akka {
          loglevel = off
          stdout-loglevel = off
          actor.provider = cluster
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
          cluster { gossip-interval = 1 h, downing-provider-class = "", failure-detector.acceptable-heartbeat-pause = 1 h }
          cluster.leader-actions-interval = 1 h
          coordinated-shutdown { run-by-actor-system-terminate = off, default-phase-timeout = 100 ms }
        }
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly List<ActorSystem> _systems = [];

    [Fact]
    public async Task A_node_that_no_member_knows_ends_its_run_unless_it_is_needed()
    {
        var founder = await Join(through: null);
        var silent = await Join(through: founder);
        var (lost, needed) = (await Join(through: silent), await Join(through: silent));
        var known = await Join(through: founder);

        Watch(known, 10, canBeSpared: true);
        Watch(needed, 10, canBeSpared: false);
        Watch(lost, 30, canBeSpared: true);
        await lost.WhenTerminated.WaitAsync(Timeout);

        Assert.Equal(
            [null, null, CoordinatedShutdown.ClusterDowningReason.Instance],
            new[] { known, needed, lost }.Select(system => CoordinatedShutdown.Get(system).ShutdownReason)
        );
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await Task.WhenAll(_systems.Select(system => system.Terminate()));

    private static void Watch(ActorSystem system, int milliseconds, bool canBeSpared)
    {
        Func<bool> spared = () => canBeSpared;
        system.ActorOf(Props.Create<JoinWatch>(TimeSpan.FromMilliseconds(milliseconds), spared));
    }

    /// <param name="through">Null: it founds the cluster.</param>
    private async Task<ActorSystem> Join(ActorSystem? through)
    {
        var system = ActorSystem.Create("failover", Settings);
        _systems.Add(system);
        var (cluster, joined) = (
            Cluster.Get(system),
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
        );
        var listener = system.ActorOf(actor => actor.Receive<ClusterEvent.MemberUp>((_, _) => joined.TrySetResult()));
        cluster.Subscribe(listener, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberUp));
        cluster.Join(Cluster.Get(through ?? system).SelfAddress);
        await joined.Task.WaitAsync(Timeout);
        return system;
    }
}
