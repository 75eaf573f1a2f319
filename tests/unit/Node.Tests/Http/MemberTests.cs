using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Failover.Node.Membership;
using Microsoft.Extensions.DependencyInjection;

namespace Failover.Node.Tests.Http;

/// <summary>An operator's actions on members, in a cluster of one.</summary>
public sealed class MemberTests : HttpTests
{
    private static readonly Config Alone = ConfigurationFactory.ParseString(
        """
        akka {
          loglevel = OFF
          stdout-loglevel = OFF
          actor.provider = cluster
          remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
        }
        """
    );

    private readonly ActorSystem _system = ActorSystem.Create("failover", Alone);

    private protected override void Configure(IServiceCollection services) =>
        services.AddSingleton(_ => new NodeSystem(_system));

    [Theory]
    [InlineData("leave", "app1 leaves the cluster")]
    [InlineData("down", "app1 is declared down")]
    public async Task A_member_is_taken_out_by_its_name(string how, string message)
    {
        var cluster = Cluster.Get(_system);
        var removed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        cluster.RegisterOnMemberRemoved(removed.SetResult);
        await cluster.JoinAsync(cluster.SelfAddress);
        var self = Service.Current.Nodes[1] with { Address = $"{cluster.SelfAddress}" };
        Service.Current = Service.Current with { Nodes = [self, Service.Current.Nodes[2]] };

        var answer = await Send(HttpMethod.Post, $"/members/app1/{how}");

        Assert.Equal($$"""{"message":"{{message}}"}""", await answer.Content.ReadAsStringAsync());
        await removed.Task.WaitAsync(TimeSpan.FromSeconds(20));
    }

    [Fact]
    public async Task The_last_in_sync_replica_may_not_leave()
    {
        var cluster = Cluster.Get(_system);
        await cluster.JoinAsync(cluster.SelfAddress);
        var (self, other) = (
            Service.Current.Nodes[1] with
            {
                Address = $"{cluster.SelfAddress}",
            },
            Service.Current.Nodes[2]
        );
        NodeView[] useless =
        [
            other with
            {
                Reachability = "unreachable",
            },
            other with
            {
                IsStopped = true,
            },
            other with
            {
                Status = "leaving",
            },
            other with
            {
                Replicas = [other.Replicas[0] with { Assigned = "joining" }],
            },
            other with
            {
                Replicas = [other.Replicas[0] with { Reported = "failed" }],
            },
        ];

        foreach (var standby in useless)
        {
            Service.Current = Service.Current with { Nodes = [self, standby] };
            var refusal = await IsProblem(await Send(HttpMethod.Post, "/members/app1/leave"), 409, "conflict");
            Assert.StartsWith(
                "app1 has the last in-sync replica of partition 0;",
                refusal.GetProperty("detail").GetString(),
                StringComparison.Ordinal
            );
        }

        Assert.Equal(MemberStatus.Up, cluster.SelfMember.Status);
    }

    /// <summary>The node's snapshot stays as it was, as it does for a moment in production.</summary>
    [Fact]
    public async Task Of_two_in_sync_replicas_that_leave_at_once_the_second_is_refused()
    {
        using var other = ActorSystem.Create("failover", Alone);
        var (first, second) = (Cluster.Get(_system), Cluster.Get(other));
        await first.JoinAsync(first.SelfAddress);
        await second.JoinAsync(first.SelfAddress);
        Service.Current = Service.Current with
        {
            Nodes =
            [
                Service.Current.Nodes[1] with
                {
                    Address = $"{first.SelfAddress}",
                },
                Service.Current.Nodes[2] with
                {
                    Address = $"{second.SelfAddress}",
                },
            ],
        };

        var answers = await Task.WhenAll(
            Send(HttpMethod.Post, "/members/app1/leave"),
            Send(HttpMethod.Post, "/members/app2/leave")
        );

        var refusal = await IsProblem(Assert.Single(answers, answer => !answer.IsSuccessStatusCode), 409, "conflict");
        Assert.Contains(
            "has the last in-sync replica",
            refusal.GetProperty("detail").GetString(),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("leave")]
    [InlineData("down")]
    public async Task One_who_has_not_joined_yet_is_not_said_to_go(string how)
    {
        var self = Service.Current.Nodes[1] with { Address = $"{Cluster.Get(_system).SelfAddress}" };
        Service.Current = Service.Current with { Nodes = [self] };

        await IsProblem(await Send(HttpMethod.Post, $"/members/app1/{how}"), 409, "conflict");
    }

    [Fact]
    public async Task One_who_is_not_known_is_404_and_nobody_unreachable_is_no_error()
    {
        await IsProblem(await Send(HttpMethod.Post, "/members/app9/leave"), 404, "unknown-node");
        await IsProblem(await Send(HttpMethod.Post, "/members/app9/down"), 404, "unknown-node");

        var answer = await Send(HttpMethod.Post, "/members/down-unreachable");

        Assert.Equal("""{"message":"no member is unreachable"}""", await answer.Content.ReadAsStringAsync());
    }
}
