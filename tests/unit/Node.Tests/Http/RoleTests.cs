using System.Text.Json;

namespace Failover.Node.Tests.Http;

public sealed class RoleTests : HttpTests
{
    private static readonly string[] Primary = ["/primary", "/leader", "/read-write", "/read-only"];

    private static readonly string[] Standby = ["/standby", "/replica", "/read-only", "/sync"];

    /// <summary>What becomes of a serving primary, and which checks it then passes.</summary>
    public static TheoryData<string, string[]> Situations =>
        new()
        {
            { "it serves", Primary },
            { "a majority does not answer it", [] },
            { "its lease has run out", [] },
            { "it holds no lease", [] },
            { "another one was made primary", [] },
            { "it is still being promoted", [] },
            { "it is a standby in sync", Standby },
            { "it joins", [] },
            { "it has just started", [] },
            { "its application serves", Primary },
            { "its application is not promoted yet", [] },
            { "its application serves without a majority", ["/read-write"] },
            { "its application is an eligible standby", Standby },
            { "its application is a stale standby", [] },
        };

    [Theory]
    [MemberData(nameof(Situations))]
    public async Task Each_situation_passes_its_checks_and_no_others(string situation, string[] passed)
    {
        Service.Current = situation switch
        {
            "it serves" => Formations.Serving(),
            "a majority does not answer it" => Formations.With(view: p => p with { Serving = false }),
            "its lease has run out" => Formations.With(own: r => r with { LeaseRemainingMs = 0 }),
            "it holds no lease" => Formations.With(own: r => r with { LeaseRemainingMs = null }),
            "another one was made primary" => Formations.With(view: p => p with { Primary = new NodeId("app2") }),
            "it is still being promoted" => Formations.With(own: r => r with { Reported = "promoting" }),
            "it is a standby in sync" => Formations.Standby(),
            "it joins" => Formations.Standby(inSync: false, reported: "joining", lag: 10),
            "its application serves" => Formations.WithApplication(
                Formations.Serving(),
                new("primary", true, true, 9, null)
            ),
            "its application is not promoted yet" => Formations.WithApplication(
                Formations.Serving(),
                new("standby", false, true, 9, null)
            ),
            "its application serves without a majority" => Formations.WithApplication(
                Formations.With(view: p => p with { Serving = false }),
                new("primary", true, true, 9, null)
            ),
            "its application is an eligible standby" => Formations.WithApplication(
                Formations.Standby(),
                new("standby", false, true, 9, 0)
            ),
            "its application is a stale standby" => Formations.WithApplication(
                Formations.Standby(),
                new("standby", false, false, 1, 8)
            ),
            _ => NodeSnapshot.Unknown,
        };

        foreach (var path in Primary.Union(Standby))
        {
            var expected = passed.Contains(path) ? 200 : 503;
            Assert.True(expected == await Status(path), $"{path} should be {expected} when {situation}");
        }
    }

    [Fact]
    public async Task A_lease_that_is_renewed_late_is_no_loss_of_the_role()
    {
        Service.Current = Formations.With(own: r => r with { LeaseRemainingMs = 0 });
        Service.Next.Enqueue(Formations.With(view: p => p with { Serving = false }));
        Service.Next.Enqueue(Formations.Serving());

        Assert.Equal(200, await Status("/primary"));
    }

    [Fact]
    public async Task A_primary_whose_lease_ran_out_and_that_was_replaced_says_so()
    {
        Service.Current = Formations.With(own: r => r with { LeaseRemainingMs = 0 });
        Service.Next.Enqueue(Formations.Standby());

        await IsProblem(await Get("/primary"), 503, "not-primary");
    }

    [Fact]
    public async Task A_primary_that_has_lost_its_majority_is_ready_for_nothing_and_says_why()
    {
        const string why = "1 of 3 voters answers";
        var now = Formations.With(own: r => r with { LeaseRemainingMs = null }, view: p => p with { Serving = false });
        Service.Current = now with
        {
            Problems = [why],
            Nodes = [.. now.Nodes.Select(n => n.Node == Service.Self ? n : n with { Reachability = "unreachable" })],
        };

        await IsProblem(await Get("/primary"), 503, "not-primary");
        await IsProblem(await Get("/readiness"), 503, "not-ready");
        Assert.Equal(why, Detail(await IsProblem(await Get("/health"), 503, "unhealthy")));
        var store = JsonElement.Parse(await (await Get("/kv-store/v1/health/")).Content.ReadAsStringAsync());
        Assert.Equal("unhealthy", store.GetProperty("status").GetString());
        Assert.False(store.GetProperty("cluster").GetProperty("has_quorum").GetBoolean());
        Assert.False(store.GetProperty("cluster").GetProperty("can_accept_writes").GetBoolean());
        Assert.False((await Document("/api/failover/status")).GetProperty("isLeader").GetBoolean());
        var metrics = await Body("/metrics");
        Assert.Contains("leader_status{partition=\"0\"} 0", metrics, StringComparison.Ordinal);
        Assert.Contains("failover_partition_serving{partition=\"0\"} 0", metrics, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(10, "/replica?lag=9", 503)]
    [InlineData(10, "/replica?lag=10", 200)]
    [InlineData(10, "/standby?lag=10", 200)]
    [InlineData(10, "/read-only?lag=10", 200)]
    [InlineData(10, "/sync?lag=10", 503)]
    [InlineData(null, "/replica?lag=1000000", 503)]
    [InlineData(10, "/replica?lag=-1", 400)]
    public async Task A_joining_replica_will_do_for_who_accepts_its_lag(int? lag, string path, int status)
    {
        Service.Current = Formations.Standby(inSync: false, reported: "joining", lag: lag);

        Assert.Equal(status, await Status(path));
    }

    [Fact]
    public async Task A_node_that_has_just_started_is_alive_and_nothing_else()
    {
        Service.Current = NodeSnapshot.Unknown;

        Assert.Equal("""{"status":"alive","node":"app1"}""", await Body("/liveness"));
        Assert.Equal(503, await Status("/readiness"));
        Assert.Equal(503, await Status("/health"));
        Assert.Equal(503, await Status("/kv-store/v1/health/"));
    }

    [Theory]
    [InlineData("/primary?partition=0", 200)]
    [InlineData("/primary?partition=1", 503)]
    [InlineData("/primary?partition=one", 400)]
    public async Task Another_partition_is_asked_for_by_its_number(string path, int status) =>
        Assert.Equal(status, await Status(path));

    [Fact]
    public async Task A_pod_is_ready_once_all_its_replicas_have_caught_up_whichever_partitions_they_are()
    {
        const string path = "/read-only?all=true";
        var now = Formations.Standby();
        var own = now.Nodes.Single(node => node.Node == Service.Self);
        var (first, second) = (own.Replicas[0] with { Partition = 1 }, own.Replicas[0] with { Partition = 2 });
        now = now with
        {
            Partitions = [.. Enumerable.Range(0, 3).Select(i => now.Partitions[0] with { Partition = new(i) })],
        };

        Assert.Equal(503, await With(first, second with { Reported = "joining" }));
        Assert.Equal(200, await With(first, second));
        Assert.Equal(200, await With(first, second with { Reported = "joining" }));
        Assert.Equal(503, await With(first with { Reported = "joining" }));
        Assert.Equal(200, await With());

        Task<int> With(params ReplicaDocument[] replicas)
        {
            Service.Current = now with { Nodes = now.Nodes.Replace(own, own with { Replicas = [.. replicas] }) };
            return Status(path);
        }
    }

    [Fact]
    public async Task The_document_says_what_the_node_is()
    {
        Assert.Equal(
            """{"node":"app1","partition":0,"role":"primary","assigned":"primary","epoch":3"""
                + ""","position":{"epoch":3,"sequence":120},"lag":0,"inSync":true,"serving":true}""",
            await Body("/primary")
        );
        var problem = await IsProblem(await Get("/standby"), 503, "not-standby");
        Assert.Equal("primary", problem.GetProperty("role").GetString());
        Assert.Equal("app1", problem.GetProperty("node").GetString());
    }

    [Theory]
    [InlineData("HEAD", "/primary", 200)]
    [InlineData("OPTIONS", "/primary", 200)]
    [InlineData("HEAD", "/standby", 503)]
    [InlineData("OPTIONS", "/standby", 503)]
    [InlineData("OPTIONS", "/liveness", 200)]
    [InlineData("HEAD", "/readiness", 200)]
    [InlineData("HEAD", "/health", 200)]
    [InlineData("OPTIONS", "/kv-store/v1/health/", 200)]
    public async Task Head_and_options_answer_with_the_status_alone(string method, string path, int status)
    {
        var answer = await Send(new HttpMethod(method), path);

        Assert.Equal(status, (int)answer.StatusCode);
        Assert.Empty(await answer.Content.ReadAsByteArrayAsync());
    }

    [Fact]
    public async Task Ready_means_that_every_partition_serves()
    {
        Assert.Equal("""{"status":"ready","node":"app1"}""", await Body("/readiness"));
        var now = Service.Current;
        var second = now.Partitions[0] with { Partition = new PartitionId(1), Serving = false };
        Service.Current = now with { Partitions = [.. now.Partitions, second] };

        var problem = await IsProblem(await Get("/readiness"), 503, "not-ready");

        Assert.Contains("partition 1", Detail(problem), StringComparison.Ordinal);
        Assert.Equal(200, await Status("/readiness?partition=0"));
        Assert.Equal(503, await Status("/readiness?partition=1"));
        Assert.Equal(503, await Status("/readiness?partition=2"));
    }

    [Fact]
    public async Task Health_gives_the_reasons()
    {
        Assert.Equal(
            $$"""{"status":"healthy","node":"app1","formation":"{{Formations.Id}}","version":12,"reasons":[]}""",
            await Body("/health")
        );
        Service.Current = Service.Current with { Problems = ["the log cannot be written: \"EIO\"", "second"] };

        var problem = await IsProblem(await Get("/health"), 503, "unhealthy");

        Assert.Equal("the log cannot be written: \"EIO\"", problem.GetProperty("reasons")[0].GetString());
        Assert.Equal(2, problem.GetProperty("reasons").GetArrayLength());
    }

    [Theory]
    [InlineData("/kv-store/v1/health/")]
    [InlineData("/kv-store/v1/health")]
    public async Task The_stores_health_has_the_shape_that_its_readers_know(string path) =>
        Assert.Equal(
            """{"status":"healthy","cluster":{"replication_enabled":true,"total_nodes":3,"healthy_nodes":3"""
                + ""","unhealthy_nodes":0,"required_for_quorum":2,"has_quorum":true,"can_accept_writes":true"""
                + ""","automatic_failover_enabled":true,"retry_attempts":10,"nodes":["""
                + """{"url":"http://127.0.0.1:8080/kv-store/v1","healthy":true},"""
                + """{"url":"http://127.0.0.1:8082/kv-store/v1","healthy":true}]}}""",
            await Body(path)
        );

    [Theory]
    [InlineData("up", "unreachable", 1)]
    [InlineData("joining", "reachable", 1)]
    public async Task The_store_is_degraded_and_writable_when_one_node_is_lost(
        string status,
        string reachability,
        int lost
    )
    {
        var now = Service.Current;
        var app2 = now.Nodes[2] with { Status = status, Reachability = reachability };
        Service.Current = now with { Nodes = now.Nodes.SetItem(2, app2) };

        var store = await Document("/kv-store/v1/health/");

        Assert.Equal("degraded", store.GetProperty("status").GetString());
        var cluster = store.GetProperty("cluster");
        Assert.Equal(lost, cluster.GetProperty("unhealthy_nodes").GetInt32());
        Assert.True(cluster.GetProperty("has_quorum").GetBoolean());
        Assert.True(cluster.GetProperty("can_accept_writes").GetBoolean());
    }
}
