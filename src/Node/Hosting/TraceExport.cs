using System.Runtime.CompilerServices;
using Failover.Node.Metrics;
using OpenTelemetry;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Failover.Node.Hosting;

/// <summary>Exports the spans of the node programs over OTLP, as the standard <c>OTEL_*</c> variables say.</summary>
/// <remarks>An application that embeds a node has its own exporter, so the package does not depend on OpenTelemetry.</remarks>
internal static class TraceExport
{
    /// <returns>Null unless an endpoint is set. Disposing it sends the remaining spans.</returns>
    public static TracerProvider? StartTraceExport(this WebApplication app) =>
        (IsSet("OTEL_EXPORTER_OTLP_ENDPOINT") || IsSet("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"))
            ? Start(app.Services.GetRequiredService<NodeSettings>().Node)
            : null;

    private static bool IsSet(string variable) => Environment.GetEnvironmentVariable(variable) is { Length: > 0 };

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
