using System.Net;

namespace Failover.Node.Tests.Http;

public sealed class OperationTests : HttpTests
{
    [Theory]
    [InlineData(null, null, null)]
    [InlineData("{}", null, null)]
    [InlineData("""{"to":"app2"}""", "app2", null)]
    [InlineData("""{"to":"app2","partition":1}""", "app2", 1)]
    [InlineData("""{"to":null}""", null, null)]
    public async Task Switchover_goes_where_it_is_told_or_where_the_system_likes(
        string? body,
        string? to,
        int? partition
    )
    {
        var answer = await Send(HttpMethod.Post, "/switchover", body is null ? null : Json(body));

        Assert.Equal(
            """{"version":13,"epoch":4,"primary":"app2","message":"done"}""",
            await answer.Content.ReadAsStringAsync()
        );
        Assert.Equal(
            new Operation.Switchover(
                partition is { } p ? new PartitionId(p) : null,
                to is { } name ? new NodeId(name) : null
            ),
            Service.LastOperation
        );
    }

    [Fact]
    public async Task A_switchover_from_the_primary_is_executed()
    {
        await Send(HttpMethod.Post, "/switchover?from=app1", Json("""{"to":"app2"}"""));

        Assert.Equal(new Operation.Switchover(null, new NodeId("app2")), Service.LastOperation);
    }

    [Theory]
    [InlineData("app2", """{"to":"app1"}""", 409, "conflict", "the primary of partition 0 is app1, not app2")]
    [InlineData(
        "app1",
        """{"to":"app2","partition":1}""",
        409,
        "conflict",
        "the primary of partition 1 is unknown, not app1"
    )]
    [InlineData("app1", "{}", 400, "bad-node", "a switchover with from also needs to")]
    [InlineData("", """{"to":"app2"}""", 400, "bad-node", "the node name is empty")]
    public async Task A_switchover_whose_condition_fails_is_refused(
        string from,
        string body,
        int status,
        string reason,
        string detail
    )
    {
        var answer = await Send(HttpMethod.Post, $"/switchover?from={from}", Json(body));

        Assert.Equal(detail, Detail(await IsProblem(answer, status, reason)));
        Assert.Null(Service.LastOperation);
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData("""{"acceptDataLoss":false}""", false)]
    [InlineData("""{"acceptDataLoss":true}""", true)]
    public async Task Data_loss_is_accepted_only_in_so_many_words(string? body, bool accepted)
    {
        await Send(HttpMethod.Post, "/failover", body is null ? null : Json(body));

        Assert.Equal(new Operation.ForceFailover(null, accepted), Service.LastOperation);
    }

    [Fact]
    public async Task Each_path_is_a_command_and_none_is_counted_as_a_check()
    {
        var app2 = new NodeId("app2");
        await Asks("POST", "/bootstrap", new Operation.Bootstrap());
        await Asks("POST", "/rebalance", new Operation.Rebalance());
        await Asks("POST", "/reinit/app2", new Operation.Reinit(new("app2")));
        await Asks("POST", "/pause", new Operation.SetPaused(true));
        await Asks("POST", "/resume", new Operation.SetPaused(false));
        await Asks("POST", "/maintenance/app2", new Operation.SetMaintenance(app2, true));
        await Asks("DELETE", "/maintenance/app2", new Operation.SetMaintenance(app2, false));
        await Asks("PUT", "/voters/app2", new Operation.SetVoter(app2, true));
        await Asks("DELETE", "/voters/app2", new Operation.SetVoter(app2, false));

        var metrics = await Body("/metrics");
        Assert.Contains("{operation=\"operate\",outcome=\"ok\"} 9\n", metrics, StringComparison.Ordinal);
        Assert.DoesNotContain("operation=\"check\"", metrics, StringComparison.Ordinal);

        async Task Asks(string method, string path, Operation operation)
        {
            Assert.Equal(HttpStatusCode.OK, (await Send(new HttpMethod(method), path)).StatusCode);
            Assert.Equal(operation, Service.LastOperation);
        }
    }

    [Theory]
    [InlineData("/switchover", "{", "invalid-json")]
    [InlineData("/switchover", """{"too":"app2"}""", "invalid-json")]
    [InlineData("/switchover", """{"to":2}""", "invalid-json")]
    [InlineData("/switchover", """{"to":"app1","to":"app2"}""", "invalid-json")]
    [InlineData("/switchover", """{"to":"app1"} {"to":"app2"}""", "invalid-json")]
    [InlineData("/switchover", """{"to":""}""", "bad-node")]
    [InlineData("/switchover", """{"partition":-1}""", "bad-partition")]
    [InlineData("/failover", """{"acceptDataLoss":"yes"}""", "invalid-json")]
    [InlineData("/failover", """{"acceptdataloss":true}""", "invalid-json")]
    public async Task A_command_that_is_not_understood_does_nothing(string path, string body, string reason)
    {
        await IsProblem(await Send(HttpMethod.Post, path, Json(body)), 400, reason);

        Assert.Null(Service.LastOperation);
    }

    [Fact]
    public async Task A_command_in_another_type_does_nothing()
    {
        var form = new FormUrlEncodedContent([new("to", "app2")]);

        await IsProblem(await Send(HttpMethod.Post, "/switchover", form), 415, "media-type");

        Assert.Null(Service.LastOperation);
    }

    [Fact]
    public async Task A_page_of_another_site_cannot_command()
    {
        var foreign = await Send(HttpMethod.Post, "/pause", null, ("Origin", "http://evil.example"));

        await IsProblem(foreign, 403, "cross-site");
        Assert.Null(Service.LastOperation);

        var own = await Send(HttpMethod.Post, "/pause", null, ("Origin", App.Urls.Single()));

        Assert.Equal(HttpStatusCode.OK, own.StatusCode);
    }
}
