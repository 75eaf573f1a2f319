namespace Failover.Client.Tests.Commands;

public sealed class OperationCommandsTests
{
    [Theory]
    [InlineData("POST", "/switchover", "{}", "switchover")]
    [InlineData("POST", "/switchover", """{"to":"app2"}""", "switchover", "--to", "app2")]
    [InlineData("POST", "/failover", "{}", "failover")]
    [InlineData("POST", "/failover", """{"acceptDataLoss":true}""", "failover", "--accept-data-loss")]
    [InlineData("POST", "/maintenance/app1", "", "maintenance", "enable", "app1")]
    [InlineData("DELETE", "/maintenance/app1", "", "maintenance", "disable", "app1")]
    [InlineData("POST", "/bootstrap", "", "bootstrap")]
    [InlineData("POST", "/rebalance", "", "rebalance")]
    [InlineData("POST", "/reinit/app2", "", "reinit", "app2")]
    [InlineData("PUT", "/voters/app1", "", "voters", "add", "app1")]
    [InlineData("DELETE", "/voters/app1", "", "voters", "remove", "app1", "--yes")]
    [InlineData("POST", "/pause", "", "pause")]
    [InlineData("POST", "/resume", "", "resume")]
    [InlineData("POST", "/members/down-unreachable", "", "cluster", "down-unreachable")]
    public async Task An_operation_is_one_request(string method, string path, string body, params string[] arguments)
    {
        await using var node = await FakeNode.StartAsync("""{"version":8,"epoch":4,"message":"it is done"}""");

        (await CommandRun.AgainstAsync(node, arguments)).Succeeds("it is done");

        Assert.Equal((method, path, body), (node.TheRequest.Method, node.TheRequest.Target, node.TheRequest.Body));
    }

    [Theory]
    [InlineData("""["app1","app2","app3","monitor1"]""", "app1", null)]
    [InlineData("""["app1","app2","monitor1"]""", "app1", "only app2 and monitor1 would vote")]
    [InlineData("""["app1","app2"]""", "app1", "only app2 would vote")]
    public async Task So_few_voters_that_each_is_needed_are_not_left_by_the_way(
        string voters,
        string leaving,
        string? refusal
    )
    {
        await using var node = await FakeNode.StartAsync(request =>
            request.Method == "GET" ? $$"""{"voters":{{voters}},"former":[]}""" : """{"message":"it is done"}"""
        );

        var run = await CommandRun.AgainstAsync(node, "voters", "remove", leaving);

        Assert.Equal(refusal is null ? 0 : 1, run.ExitCode);
        Assert.StartsWith(refusal is null ? "" : $"failover: {refusal}", run.Error, StringComparison.Ordinal);
        Assert.Equal(refusal is null ? 2 : 1, node.Requests.Count);
    }

    [Fact]
    public async Task A_change_of_voters_that_is_not_over_is_told()
    {
        await using var node = await FakeNode.StartAsync("""{"voters":["app1"],"former":["app1","app2"]}""");

        (await CommandRun.AgainstAsync(node, "voters", "list")).Succeeds(
            """
            app1
            a voter change is in progress: a majority of the previous voters (app1, app2) is also required
            """
        );
    }

    [Fact]
    public async Task A_refusal_is_told_in_its_own_words_or_by_its_status()
    {
        var answers = new Queue<FakeAnswer>([FakeAnswer.Problem(409, "app2 lacks 3 writes", "conflict"), new(500)]);
        await using var node = await FakeNode.StartAsync(_ => answers.Dequeue());

        (await CommandRun.AgainstAsync(node, "failover")).Fails("app2 lacks 3 writes");
        (await CommandRun.AgainstAsync(node, "failover")).Fails($"{node.Endpoint}failover returned HTTP 500");
    }
}
