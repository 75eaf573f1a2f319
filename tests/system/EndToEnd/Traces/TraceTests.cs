using System.Net;
using System.Net.Http.Json;
using Failover.EndToEnd.Outages;
using StackExchange.Redis;

namespace Failover.EndToEnd.Traces;

[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class TraceTests
{
    private const string Trace = "0af7651916cd43dd8448eb211c80319c";
    private const string Caller = "b7ad6b7169203331";

    [Fact]
    public async Task A_node_exports_its_requests_and_its_promotion()
    {
        await using var collector = await Collector.Start();
        await using var formation = await LocalFormation.Start();
        var (_, traced) = await formation.Roles();
        await formation.StopNode(traced);
        string[] start =
        [
            $"OTEL_EXPORTER_OTLP_ENDPOINT={collector.Url}",
            "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf",
            "OTEL_BSP_SCHEDULE_DELAY=100",
            .. (string[])[formation.Command, "start", traced, "--dir", formation.Directory],
        ];
        (await CommandLine.Run("env", start, MaxWait)).Succeeded();
        var (primary, _) = await formation.Roles();
        var node = formation.Node(traced);

        using var put = new HttpRequestMessage(
            HttpMethod.Put,
            new Uri(new Uri($"{node.Http}"), "kv-store/v1/kv/secret")
        );
        put.Headers.Add("traceparent", $"00-{Trace}-{Caller}-01");
        put.Content = JsonContent.Create(new { value = "secret" });
        using var response = await formation.Http.SendAsync(put);
        Assert.Equal(HttpStatusCode.Created, response.StatusCode);

        var http = await collector.Await("failover.http.put", span => span.Trace == Trace);
        var write = await collector.Await("failover.write", span => span.Trace == Trace);
        Assert.Equal((Caller, "201"), (http.Parent, http.Tags["http.response.status_code"]));
        Assert.Equal((http.Id, primary), (write.Parent, write.Tags["failover.target"]));

        formation.Kill(primary);

        var promotion = await collector.Await("failover.promotion", span => span.Tags["failover.from"] == primary);
        Assert.Equal(("failover", traced), (promotion.Tags["failover.kind"], promotion.Tags["failover.to"]));
        var phases = await Task.WhenAll(
            ((string[])["detect", "decide", "promote"]).Select(phase =>
                collector.Await($"failover.{phase}", span => span.Parent == promotion.Id)
            )
        );
        Assert.InRange(phases.Sum(phase => phase.Nanoseconds) - promotion.Nanoseconds, -1000, 1000);

        // Neither health probes nor the dashboard's polling have left a span.
        Assert.DoesNotContain(collector.Spans, span => span.Name == "failover.read");
        await using var redis = await ConnectionMultiplexer.ConnectAsync(node.Redis);
        Assert.True(await redis.GetDatabase().StringSetAsync("secret", "secret"));
        Assert.Equal("secret", await redis.GetDatabase().StringGetAsync("secret"));
        await collector.Await("failover.write", span => span.Parent == "" && span.Tags["failover.target"] == traced);
        await collector.Await("failover.read", span => span.Parent == "" && span.Tags["failover.target"] == traced);
        Assert.DoesNotContain(collector.Spans.SelectMany(span => span.Tags.Values), value =>
            value.Contains("secret", StringComparison.Ordinal)
        );
    }
}
