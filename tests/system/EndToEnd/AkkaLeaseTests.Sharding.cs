using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;

namespace Failover.EndToEnd;

public sealed partial class AkkaLeaseTests
{
    [Fact]
    [Trait("Tier", "Slow")]
    [Trait("Suite", "Full")]
    public async Task A_shard_runs_in_one_of_two_clusters_and_moves_when_that_one_shuts_down()
    {
        var (formation, _) = await standard.Whole();
        var events = new ConcurrentQueue<string>();
        var (first, firstRegion) = await StartClusterAsync("first");
        var (_, secondRegion) = await StartClusterAsync("second");
        Assert.Equal("first", await firstRegion.Ask<string>("contested", MaxWait));

        var waiting = secondRegion.Ask<string>("contested", MaxWait);
        Assert.Equal("second", await secondRegion.Ask<string>("other", MaxWait));
        await CoordinatedShutdown.Get(first).Run(CoordinatedShutdown.ClusterLeavingReason.Instance);

        // The lease would expire only after the test's timeout, so the shard must have released it.
        Assert.Equal("second", await waiting);
        Assert.Equal(
            ["first starts contested", "second starts other", "first stops contested", "second starts contested"],
            events
        );

        async Task<(ActorSystem, IActorRef)> StartClusterAsync(string name)
        {
            var system = Start(
                formation,
                """
                own.heartbeat-timeout = 120 s
                akka.cluster.singleton.use-lease = ""
                akka.cluster.sharding { use-lease = own, lease-retry-interval = 100 ms, retry-interval = 200 ms }
                """
            );
            await Cluster.Get(system).JoinAsync(Cluster.Get(system).SelfAddress);
            var region = await ClusterSharding
                .Get(system)
                .StartAsync(
                    _name,
                    id => Props.Create(() => new Entity(name, id, events)),
                    ClusterShardingSettings.Create(system),
                    HashCodeMessageExtractor.Create(1000, message => message as string)
                );
            return (system, region);
        }
    }

    private sealed class Entity(string cluster, string id, ConcurrentQueue<string> events) : UntypedActor
    {
        protected override void PreStart() => events.Enqueue($"{cluster} starts {id}");

        protected override void OnReceive(object message) => Sender.Tell(cluster);

        protected override void PostStop() => events.Enqueue($"{cluster} stops {id}");
    }
}
