namespace Failover.Client.Tests.Commands;

/// <summary>Command lines in scripts that were written for an earlier release.</summary>
public sealed class ReleasedUsageTests
{
    [Fact]
    public async Task Bench_uses_as_many_keys_as_it_is_told()
    {
        await using var node = await FakeNode.StartAsync(request =>
            request.Target == "/cluster"
                ? """{"version":1,"paused":false,"nodes":[],"partitions":[]}"""
                : """{"version":1,"epoch":1}"""
        );

        await CommandRun.AgainstAsync(
            node,
            "bench",
            "--keys",
            "3",
            "--mode",
            "read",
            "--seconds",
            "1",
            "--clients",
            "1"
        );

        Assert.Equal(3, node.Requests.Count(request => request.Method == "PUT"));
    }

    [Fact]
    public async Task A_question_mark_asks_for_help() =>
        (await CommandRun.OfAsync(["status", "-?"])).Succeeds((await CommandRun.OfAsync(["status", "--help"])).Out);

    [Fact]
    public async Task Pbm_is_told_first_where_to_connect()
    {
        await using var node = await FakeNode.StartAsync(
            """
            {"self":"app1","version":1,"paused":false,"leader":"akka.tcp://failover@127.0.0.1:10001","nodes":[],"partitions":[]}
            """
        );

        var run = await CommandRun.OfAsync(["pbm", node.Endpoint.Authority, "cluster", "leader"]);

        run.Succeeds("akka.tcp://failover@127.0.0.1:10001");
    }

    [Fact]
    public async Task The_node_that_is_connected_to_leaves_unless_another_one_is_named()
    {
        await using var node = await FakeNode.StartAsync(request =>
            request.Method == "GET"
                ? """{"self":"app1","version":1,"paused":false,"nodes":[],"partitions":[]}"""
                : """{"message":"app1 leaves"}"""
        );

        (await CommandRun.AgainstAsync(node, "cluster", "leave")).Succeeds("app1 leaves");

        Assert.Equal("/members/app1/leave", node.Requests[^1].Target);
    }

    [Fact]
    public async Task Of_several_nodes_the_one_that_leaves_must_be_named()
    {
        await using var node = await FakeNode.StartAsync(
            """{"self":"app1","version":1,"paused":false,"nodes":[],"partitions":[]}"""
        );

        var run = await CommandRun.AgainstAsync(node, "cluster", "leave", "--endpoint", node.Endpoint.ToString());

        Assert.Equal((2, "failover: name the node that leaves\n"), (run.ExitCode, run.Error));
        Assert.DoesNotContain(node.Requests, request => request.Method == "POST");
    }
}
