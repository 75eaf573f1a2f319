using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using Failover.Node.Metrics;
using OpenTelemetry;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Failover.Node.Hosting;

/// <summary>Exports the spans of the node programs over OTLP, as the standard <c>OTEL_*</c> variables say.</summary>
/// <remarks>An application that embeds a node has its own exporter, so the package does not depend on OpenTelemetry.</remarks>
internal static partial class TraceExport
{
    /// <returns>Null unless traces are exported. Disposing it sends the remaining spans.</returns>
    public static TracerProvider? StartTraceExport(this WebApplication app)
    {
        if (!(IsSet("OTEL_EXPORTER_OTLP_ENDPOINT") || IsSet("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT")))
            return null;
        if (IsTurnedOff(Environment.GetEnvironmentVariable("OTEL_TRACES_EXPORTER")))
            return null;
        var node = app.Services.GetRequiredService<NodeSettings>().Node;
        try
        {
            SampleEarly();
            return Start(node);
        }
        catch (Exception invalid) when (invalid is ArgumentException or FormatException or InvalidOperationException)
        {
            // Its message may quote a credential.
            LogInvalid(app.Logger, invalid.GetType().Name);
            return null;
        }
    }

    private static bool IsTurnedOff(string? exporters) =>
        string.Equals(exporters?.Trim(), "none", StringComparison.OrdinalIgnoreCase);

    [LoggerMessage(
        80,
        LogLevel.Error,
        "Traces are not exported: an OTEL_* variable is invalid ({Error}). OTEL_EXPORTER_OTLP_HEADERS must be a list of NAME=VALUE"
    )]
    private static partial void LogInvalid(ILogger log, string error);

    private static bool IsSet(string variable) => Environment.GetEnvironmentVariable(variable) is { Length: > 0 };

    /// <summary>Gives requests the decision that the SDK would make. Any other or invalid sampler is left to the SDK alone.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void SampleEarly()
    {
        var argument = Environment.GetEnvironmentVariable("OTEL_TRACES_SAMPLER") switch
        {
            "always_off" or "parentbased_always_off" => "0",
            "traceidratio" or "parentbased_traceidratio" => Environment.GetEnvironmentVariable(
                "OTEL_TRACES_SAMPLER_ARG"
            ),
            _ => null,
        };
        if (!double.TryParse(argument, CultureInfo.InvariantCulture, out var ratio) || ratio is not (>= 0 and < 1))
            return;
        var sampler = new TraceIdRatioBasedSampler(ratio);
        RequestTrace.SamplesRoot = trace =>
            sampler.ShouldSample(new(default, trace, "", ActivityKind.Client)).Decision != SamplingDecision.Drop;
    }

    /// <summary>Not inlined, so that a node without an endpoint does not load the exporter.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static TracerProvider Start(NodeId node) =>
        Sdk.CreateTracerProviderBuilder()
            .AddSource(NodeTraces.SourceName)
            .SetResourceBuilder(
                ResourceBuilder
                    .CreateEmpty()
                    .AddService("failover", serviceVersion: NodeVersion.Text, serviceInstanceId: node.Value)
                    .AddTelemetrySdk()
                    .AddEnvironmentVariableDetector()
            )
            .AddOtlpExporter()
            .Build();
}
