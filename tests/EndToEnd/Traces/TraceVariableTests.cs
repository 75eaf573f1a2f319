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
            $"export OTEL_EXPORTER_OTLP_ENDPOINT={collector.Url} OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf {variable}; exec dotnet '{NodeProcess.NodeProgram[1]}' \"$@\""
        );
        using var http = new HttpClient();
        await LoneNode.Until(http, $"http://127.0.0.1:{node.Http}/state");

        // A node that stops sends its remaining spans.
        Assert.Equal(0, await node.End());

        var log = await File.ReadAllTextAsync(node.LogFile);
        Assert.Equal(exports, collector.Spans.Count > 0);
        Assert.Equal(complains, log.Contains("Traces are not exported", StringComparison.Ordinal));
    }
}
