namespace Failover.Client.Tests.Commands;

public sealed class ViewCommandsTests
{
    private const string Cluster = """
        {"self":"app1","formation":"3f2a77c0-0d5f-4e54-9c9e-000000000001","version":12,"paused":false,"monitor":"monitor1","nodes":[
         {"node":"app10","roles":["data"],"address":"akka.tcp://failover@127.0.0.1:10004","http":"http://127.0.0.1:8083","status":"joining",
          "reachability":"reachable","heartbeatAgeMs":null,"maintenance":true,"version":"0.1.0","replicas":[
           {"partition":0,"reported":"joining","assigned":"none","epoch":0,"position":null,"lag":null}]},
         {"node":"app2","roles":["data"],"address":"akka.tcp://failover@127.0.0.1:10002","http":"http://127.0.0.1:8082","status":"up",
          "reachability":"unreachable","heartbeatAgeMs":12345.6,"maintenance":false,"version":"0.1.0","replicas":[
           {"partition":0,"reported":"primary","assigned":"standby","epoch":3,"position":{"epoch":3,"sequence":118},"lag":2}]},
         {"node":"app1","roles":["data"],"address":"akka.tcp://failover@127.0.0.1:10001","http":"http://127.0.0.1:8081","status":"up",
          "reachability":"reachable","heartbeatAgeMs":12.5,"maintenance":false,"version":"0.1.0","replicas":[
           {"partition":0,"reported":"primary","assigned":"primary","epoch":3,"position":{"epoch":3,"sequence":120},"lag":0}]},
         {"node":"monitor1","roles":["monitor"],"address":"akka.tcp://failover@127.0.0.1:10003","http":"http://127.0.0.1:8080","status":"up",
          "reachability":"reachable","heartbeatAgeMs":3,"maintenance":false,"version":"0.1.0","replicas":[]}],
         "partitions":[{"partition":0,"epoch":3,"primary":"app1","inSync":["app1","app2"],"serving":true}],
         "voters":["monitor1","app1","app2"],"problems":[],"alarms":[],"somethingNew":1}
        """;

    [Fact]
    public async Task Status_shows_monitors_first_then_nodes_as_people_count_and_nothing_that_a_silent_node_said()
    {
        await using var node = await FakeNode.StartAsync(Cluster);

        (await CommandRun.AgainstAsync(node, "status")).Succeeds(
            """
            formation 3f2a77c0 · version 12 · monitor monitor1 · primary app1 (epoch 3)
            no response from app2
            Node      Roles    Reported  Assigned            Epoch  Position  Lag  Heartbeat  Reachability  HTTP
            monitor1  monitor  -         -                   -      -         -    3 ms       reachable     http://127.0.0.1:8080
            app1      data     primary   primary             3      3:120     0    13 ms      reachable     http://127.0.0.1:8081
            app2      data     -         standby             3      3:118     2    12 s       unreachable   http://127.0.0.1:8082
            app10     data     joining   none (maintenance)  0      -         -    -          reachable     http://127.0.0.1:8083
            """
        );
        var json = await CommandRun.AgainstAsync(node, "status", "--json");
        Assert.Contains("\"somethingNew\": 1", json.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_reason_why_writes_stop_stands_above_the_table()
    {
        await using var node = await FakeNode.StartAsync(
            Cluster.Replace("\"serving\":true", "\"serving\":false", StringComparison.Ordinal)
        );

        Assert.Equal(
            "partition 0 has no primary and accepts no writes",
            (await CommandRun.AgainstAsync(node, "status")).Out.Split('\n')[1].TrimEnd()
        );
    }

    [Fact]
    public async Task Several_partitions_have_a_column_of_their_own_and_a_pause_is_said()
    {
        await using var node = await FakeNode.StartAsync(
            """
            {"formation":null,"version":1,"paused":true,"monitor":null,"nodes":[
             {"node":"app1","roles":["data"],"address":null,"http":null,"status":"up","reachability":"reachable","heartbeatAgeMs":null,
              "maintenance":false,"version":null,"replicas":[
               {"partition":1,"reported":"standby","assigned":"standby","epoch":1,"position":null,"lag":null},
               {"partition":0,"reported":"primary","assigned":"primary","epoch":1,"position":null,"lag":null}]}],
             "partitions":[{"partition":0,"epoch":1,"primary":"app1","serving":true},{"partition":1,"epoch":2,"primary":null,"serving":false}],
             "problems":["partition 1 is starting"],"alarms":["partition 0 failed over 4 times by itself within an hour"]}
            """
        );

        (await CommandRun.AgainstAsync(node, "status")).Succeeds(
            """
            no formation yet · version 1 · monitor none · partition 0: primary app1 (epoch 1) · partition 1: primary none (epoch 2) · automatic failover PAUSED
            partition 1 has no primary and accepts no writes
            partition 1 is starting
            alarm: partition 0 failed over 4 times by itself within an hour
            Node  Roles  Partition  Reported  Assigned  Epoch  Position  Lag  Heartbeat  Reachability  HTTP
            app1  data   0          primary   primary   1      -         -    -          reachable     -
            app1  data   1          standby   standby   1      -         -    -          reachable     -
            """
        );
    }

    [Theory]
    [InlineData(
        "show",
        """
            akka.tcp://failover@127.0.0.1:10001 | [data] | up |  | 0.1.0
            akka.tcp://failover@127.0.0.1:10002 | [data] | up | unreachable | 0.1.0
            akka.tcp://failover@127.0.0.1:10003 | [monitor] | up |  | 0.1.0
            akka.tcp://failover@127.0.0.1:10004 | [data] | joining |  | 0.1.0
            Count: 4 nodes
            """
    )]
    [InlineData("status", "akka.tcp://failover@127.0.0.1:10001 | [data] | up |  | 0.1.0")]
    [InlineData("leader", "akka.tcp://failover@127.0.0.1:10001")]
    public async Task The_cluster_palette_prints_what_pbm_prints(string command, string printed)
    {
        await using var node = await FakeNode.StartAsync(Cluster);

        (await CommandRun.AgainstAsync(node, "cluster", command)).Succeeds(printed);
        (await CommandRun.AgainstAsync(node, "pbm", "cluster", command)).Succeeds(printed);
    }

    [Theory]
    [InlineData("leave", "app2")]
    [InlineData("down", "app2")]
    [InlineData("down", "akka.tcp://failover@127.0.0.1:10002")]
    public async Task A_member_is_named_as_a_node_or_by_its_address(string command, string member)
    {
        await using var node = await FakeNode.StartAsync(request =>
            request.Method == "GET" ? Cluster : """{"message":"so be it"}"""
        );

        (await CommandRun.AgainstAsync(node, "cluster", command, member)).Succeeds("so be it");

        Assert.Equal($"/members/app2/{command}", node.Requests[^1].Target);
    }

    [Theory]
    [InlineData("""{"events":[{"version":9,"new":1}],"other":2}""", "-n", "1")]
    [InlineData("""{"events":[{"version":7},{"version":9,"new":1}],"other":2}""", "-n", "3")]
    [InlineData("""{"events":[{"version":7},{"version":9,"new":1}],"other":2}""")]
    public async Task History_as_json_has_the_last_decisions_with_all_their_members(
        string expected,
        params string[] options
    )
    {
        await using var node = await FakeNode.StartAsync(
            """{"events":[{"version":7},{"version":9,"new":1}],"other":2}"""
        );

        var run = await CommandRun.AgainstAsync(node, ["history", "--json", .. options]);

        Assert.Equal(expected, System.Text.Json.Nodes.JsonNode.Parse(run.Out)!.ToJsonString());
    }

    [Fact]
    public async Task History_fits_120_columns_and_shows_the_evidence_below_the_decision()
    {
        await using var node = await FakeNode.StartAsync(
            """
            {"events":[
             {"version":1,"at":"2026-11-20T21:58:42.590Z","kind":"created","partition":null,"epoch":1,"from":null,"to":"app1",
              "reason":"a new formation","evidence":[],"phasesMs":null},
             {"version":7,"at":"2026-11-20T21:58:45.492Z","kind":"failover","partition":0,"epoch":2,"from":"app1","to":"app2",
              "reason":"the process of app1 is gone","evidence":["last heartbeat of app1 is 13 ms old"],
              "phasesMs":{"detected":1.2,"decided":3.4,"promoted":5.6}},
             {"version":9,"at":"2026-11-20T21:58:50.474Z","kind":"switchover","partition":2,"epoch":3,"from":"app2","to":"app1",
              "reason":"an operator asked for it","evidence":[],"phasesMs":{"drained":1.5,"decided":3.4,"promoted":5.6}}]}
            """
        );

        var run = await CommandRun.AgainstAsync(node, "history", "-n", "2");

        Assert.All(run.Out.Split('\n'), line => Assert.InRange(line.Length, 0, 120));
        Assert.Equal(
            """
            failover         app1 → app2     epoch 2      10.2 ms  the process of app1 is gone
              · last heartbeat of app1 is 13 ms old
              · detected 1.2 ms, decided 3.4 ms, promoted 5.6 ms
            switchover       partition 2: app2 → app1  epoch 3      10.5 ms  an operator asked for it
              · drained 1.5 ms, decided 3.4 ms, promoted 5.6 ms
            """,
            // The time is that of the place where it is read.
            string.Join('\n', run.Out.TrimEnd().Split('\n').Select(line => line[0] == ' ' ? line[2..] : line[25..]))
        );
    }

    [Fact]
    public async Task A_document_of_another_kind_is_reported_in_one_line()
    {
        await using var node = await FakeNode.StartAsync("<html></html>");

        var run = await CommandRun.AgainstAsync(node, "status");

        Assert.Equal(1, run.ExitCode);
        Assert.StartsWith(
            $"failover: {node.Endpoint}cluster sent an unexpected response",
            run.Error,
            StringComparison.Ordinal
        );
        Assert.Single(run.Error.TrimEnd().Split('\n'));
    }
}
