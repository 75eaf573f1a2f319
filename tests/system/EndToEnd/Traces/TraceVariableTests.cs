using System.Net;

namespace Failover.EndToEnd.Traces;

[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class TraceVariableTests
{
    [Theory]
    [InlineData("OTEL_TRACES_EXPORTER=otlp", true, false)]
    [InlineData("OTEL_TRACES_EXPORTER=none", false, false)]
    [InlineData("OTEL_EXPORTER_OTLP_HEADERS=novalue", false, true)]
    public async Task A_node_runs_whatever_the_variables_say(string variable, bool exports, bool complains)
    {
        await using var collector = await Collector.Start();
        await using var node = new LoneNode(
            $"export OTEL_EXPORTER_OTLP_ENDPOINT={collector.Url} OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf {variable}; exec '{CommandLine.Node}' \"$@\""
        );
        using var http = new HttpClient();
        await LoneNode.Until(http, $"http://127.0.0.1:{node.Http}/state");

        // A node that stops sends its remaining spans.
        Assert.Equal(0, await node.End());

        var log = await File.ReadAllTextAsync(node.LogFile);
        Assert.Equal(exports, collector.Spans.Count > 0);
        Assert.Equal(complains, log.Contains("Traces are not exported", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("traceidratio")]
    [InlineData("parentbased_traceidratio")]
    public async Task The_ratio_applies_once_to_Redis_requests(string sampler)
    {
        await using var collector = await Collector.Start();
        await using var node = new LoneNode(
            $"export OTEL_EXPORTER_OTLP_ENDPOINT={collector.Url} OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf OTEL_TRACES_SAMPLER={sampler} OTEL_TRACES_SAMPLER_ARG=0.25; exec '{CommandLine.Node}' \"$@\""
        );
        using var http = new HttpClient();
        await LoneNode.Until(http, $"http://127.0.0.1:{node.Http}/primary");
        using (var redis = await RedisConversation.With(new IPEndPoint(IPAddress.Loopback, node.Redis)))
        {
            for (var i = 0; i < 2000; i++)
                redis.Ask("GET", "key");
        }

        Assert.Equal(0, await node.End());

        // Seven standard deviations around 500. Sampling twice would leave 125.
        var reads = collector.Spans.Where(span => span.Name == "failover.read").ToArray();
        Assert.InRange(reads.Length, 360, 640);
        Assert.All(reads, span => Assert.Equal("", span.Parent));
    }
}
