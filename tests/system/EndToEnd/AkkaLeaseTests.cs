using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Remote;
using Akka.Remote.Transport;
using Failover.AkkaLease;
using Failover.Client;

namespace Failover.EndToEnd;

/// <summary>The cluster of another program, which asks a formation for its leases.</summary>
[Collection(StandardFormation.Name)]
public sealed partial class AkkaLeaseTests(StandardFormation standard) : IDisposable
{
    private readonly string _name = Guid.NewGuid().ToString("N");
    private readonly List<ActorSystem> _systems = [];

    public void Dispose() => _systems.ForEach(system => system.Dispose());

    [Fact]
    public async Task One_owner_has_it_while_the_formation_fails_over()
    {
        var (formation, _) = await standard.Whole();
        var (one, other) = (LeaseOf(Start(formation), "one"), LeaseOf(Start(formation), "other"));
        var lost = 0;
        Assert.True(await one.Acquire(_ => Interlocked.Increment(ref lost)));
        Assert.False(await other.Acquire());

        (await formation.Run("kill-primary")).Succeeded();

        Assert.False(await other.Acquire());
        Assert.True(one.CheckLease());
        Assert.True(await one.Release());
        Assert.False(one.CheckLease());
        await Until(other.Acquire, "it is free");
        Assert.Equal(0, lost);
    }

    [Fact]
    public async Task A_singleton_starts_once_it_has_the_lease()
    {
        var (formation, _) = await standard.Whole();
        var system = Start(formation);
        var cluster = Cluster.Get(system);
        using var map = new FailoverClient(formation.Nodes.Select(node => node.Http).ToArray());
        var key = $"lock:{system.Name}-singleton-akka://{system.Name}/user/{_name}";
        Assert.NotNull(await map.TryPutAsync(key, "another cluster has it", 0));
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        await cluster.JoinAsync(cluster.SelfAddress);
        system.ActorOf(
            ClusterSingletonManager.Props(
                Props.Create(() => new Once(started)),
                ClusterSingletonManagerSettings.Create(system)
            ),
            _name
        );
        await Until(() => Task.FromResult(cluster.State.Leader == cluster.SelfAddress), "its node leads the cluster");
        Assert.False(started.Task.IsCompleted);

        Assert.True(await map.DeleteAsync(key));
        await started.Task.WaitAsync(MaxWait);
        Assert.NotNull(await map.GetAsync<string>(key));
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task Calls_time_out_in_an_outage_and_block_nobody_afterwards()
    {
        var (formation, cluster) = await standard.Whole();
        // No lease expires during this test.
        var system = Start(formation, "own.heartbeat-timeout = 300 s");
        var (acquired, released) = (LeaseOf(system, "one"), LeaseOf(system, "one", "-released"));
        Assert.True(await released.Acquire());
        var majority = formation.Nodes.Select(node => node.Name).Where(node => node != cluster.Primary()).ToList();

        majority.ForEach(formation.Freeze);
        try
        {
            var (acquiring, releasing) = (acquired.Acquire(), released.Release());
            await Assert.ThrowsAsync<LeaseTimeoutException>(() => acquiring);
            Assert.False(await releasing);
            Assert.False(released.CheckLease());
        }
        finally
        {
            majority.ForEach(formation.Thaw);
        }
        await standard.Whole();

        Assert.True(await acquired.Acquire());
        var other = Start(formation);
        Assert.False(await LeaseOf(other, "other").Acquire());
        await Until(LeaseOf(other, "other", "-released").Acquire, "the release has completed");
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task Every_callback_learns_of_the_loss_even_if_another_throws()
    {
        var (formation, _) = await standard.Whole();
        var lease = LeaseOf(Start(formation, "akka.loglevel = OFF"), "one");
        using var map = new FailoverClient(formation.Node(Entry).Http);
        TaskCompletionSource[] calls = [new(), new()];
        Assert.True(await lease.Acquire());
        Assert.True(await lease.Acquire(_ => calls[0].SetResult()));
        Assert.True(await lease.Acquire(_ => throw new InvalidOperationException()));
        Assert.True(await lease.Acquire(_ => calls[1].SetResult()));

        await map.DeleteAsync($"lock:{_name}");

        await Task.WhenAll(calls.Select(call => call.Task)).WaitAsync(MaxWait);
        Assert.False(lease.CheckLease());
        Assert.True(await lease.Acquire());
    }

    [Fact]
    public async Task Termination_waits_for_a_release_in_flight()
    {
        var (formation, _) = await standard.Whole();
        var system = Start(formation, "own { heartbeat-timeout = 300 s, lease-operation-timeout = 30 s }");
        var lease = LeaseOf(system, "one");
        Assert.True(await lease.Acquire());
        // The latest callback runs first.
        system.RegisterOnTermination(() => lease.Release());

        await system.Terminate();

        await Until(LeaseOf(Start(formation), "other").Acquire, "it is free");
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    [Trait("Tier", "Slow")]
    [Trait("Suite", "Full")]
    public async Task After_a_split_only_a_side_with_the_lease_survives(bool isTaken, int survivors)
    {
        var (formation, _) = await standard.Whole();
        using var map = new FailoverClient(formation.Node(Entry).Http);
        if (isTaken)
            await map.PutAsync($"lock:{_name}", "a third side has it");
        var settings = $$"""
            akka.loglevel = OFF
            akka.remote.dot-netty.tcp.applied-adapters = [trttl]
            akka.cluster.split-brain-resolver {
              active-strategy = lease-majority
              stable-after = 3 s
              down-all-when-unstable = off
              lease-majority { lease-implementation = own, lease-name = "{{_name}}" }
            }
            """;
        Cluster[] sides = [Cluster.Get(Start(formation, settings)), Cluster.Get(Start(formation, settings))];
        foreach (var side in sides)
            await side.JoinAsync(sides[0].SelfAddress).WaitAsync(MaxWait);

        foreach (var (side, other) in sides.Zip(sides.Reverse()))
            await ((IRemoteActorRefProvider)side.System.Provider).Transport.ManagementCommand(
                new SetThrottle(other.SelfAddress, ThrottleTransportAdapter.Direction.Both, Blackhole.Instance)
            );

        await Until(
            () =>
                Task.FromResult(
                    sides.All(side => side.IsTerminated || side.State.Members is [{ Status: MemberStatus.Up }])
                ),
            "both sides have decided"
        );
        Assert.Equal(survivors, sides.Count(side => !side.IsTerminated));
        Assert.NotNull(await map.GetAsync<string>($"lock:{_name}"));
    }

    [Fact]
    public void Without_the_formations_addresses_it_says_what_is_missing()
    {
        var system = ActorSystem.Create("lease", $$"""own { lease-class = "{{ClassName}}" }""");
        _systems.Add(system);

        var failed = Assert.ThrowsAny<Exception>(() => LeaseProvider.Get(system).GetLease(_name, "own", "one"));
        Assert.Contains("needs nodes = ", failed.ToString(), StringComparison.Ordinal);
    }

    private static string ClassName =>
        $"{typeof(FailoverLease).FullName}, {typeof(FailoverLease).Assembly.GetName().Name}";

    private Lease LeaseOf(ActorSystem system, string owner, string suffix = "") =>
        LeaseProvider.Get(system).GetLease(_name + suffix, "own", owner);

    private ActorSystem Start(LocalFormation formation, string settings = "")
    {
        var nodes = string.Join(", ", formation.Nodes.Select(node => $"\"{node.Http}\""));
        var system = ActorSystem.Create(
            "lease",
            ConfigurationFactory.ParseString(
                $$"""
                own {
                  lease-class = "{{ClassName}}"
                  nodes = [{{nodes}}]
                  heartbeat-timeout = 10 s
                  heartbeat-interval = 3 s
                }
                akka {
                  loglevel = WARNING
                  actor.provider = cluster
                  remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
                  cluster.singleton { use-lease = own, lease-retry-interval = 100 ms }
                }
                {{settings}}
                """
            )
        );
        _systems.Add(system);
        return system;
    }

    private sealed class Once : ReceiveActor
    {
        public Once(TaskCompletionSource started) => started.SetResult();
    }
}
