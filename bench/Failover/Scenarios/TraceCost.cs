using Failover.Formation;
using Failover.Testing;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>Compares <c>GET</c>s without tracing and with a sampler that selects practically none of them.</summary>
internal static class TraceCost
{
    private const int Reads = 80_000;

    public static async Task<Row> Run(Order order)
    {
        await using var plain = await LocalFormation.Start(order.Options);
        await using var traced = await StartTraced(order.Options);
        var rates = await RatePair.Measure(plain, traced, "get", Reads, order);
        return new Row("traces", [("GET/s", rates.First), ("not sampled", rates.Second), ("ratio", rates.Ratio)], []);
    }

    private static async Task<LocalFormation> StartTraced(string[] options)
    {
        Dictionary<string, string> variables = new()
        {
            ["OTEL_EXPORTER_OTLP_ENDPOINT"] = $"http://127.0.0.1:{FreePort.Take()}",
            ["OTEL_TRACES_SAMPLER"] = "parentbased_traceidratio",
            ["OTEL_TRACES_SAMPLER_ARG"] = "0.000000001",
        };
        foreach (var (name, value) in variables)
            Environment.SetEnvironmentVariable(name, value);
        try
        {
            return await LocalFormation.Start(options);
        }
        finally
        {
            foreach (var name in variables.Keys)
                Environment.SetEnvironmentVariable(name, null);
        }
    }
}
