using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Failover.Node.Hosting;

/// <summary>Applies <c>ASPNETCORE_HTTP_PORTS</c> and <c>ASPNETCORE_HTTPS_PORTS</c>, which Kestrel ignores once a node has added its endpoints.</summary>
internal static class ApplicationPorts
{
    /// <summary>ASP.NET's container images set the variable. It must not publish a standalone node on every interface.</summary>
    private static readonly string[] StandalonePrograms = ["Failover.Node", "Failover.Logs"];

    /// <summary>As in Kestrel, the ports apply only if the application has neither URLs nor endpoints of its own.</summary>
    /// <param name="nodeEndpoints">Those that the node has added to <paramref name="server"/>.</param>
    public static void Listen(KestrelServerOptions server, IReadOnlyCollection<ListenOptions> nodeEndpoints)
    {
        var configuration = server.ApplicationServices.GetRequiredService<IConfiguration>();
        var (http, https) = (PortsOf(WebHostDefaults.HttpPortsKey), PortsOf(WebHostDefaults.HttpsPortsKey));
        if (
            (http.Length == 0 && https.Length == 0)
            || StandalonePrograms.Contains(
                server.ApplicationServices.GetRequiredService<IWebHostEnvironment>().ApplicationName
            )
            || !string.IsNullOrEmpty(configuration[WebHostDefaults.ServerUrlsKey])
            || server.ConfigurationLoader?.Configuration.GetSection("Endpoints").Exists() == true
            || EndpointsOf(server).Except(nodeEndpoints).Any()
        )
            return;
        foreach (var port in http)
            server.ListenAnyIP(port);
        foreach (var port in https)
            server.ListenAnyIP(port, listening => listening.UseHttps());

        int[] PortsOf(string key) =>
            [
                .. (configuration[key] ?? "")
                    .Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                    .Select(text =>
                        ushort.TryParse(text, out var port)
                            ? (int)port
                            : throw new SettingsException($"{key} contains '{text}'; expected ports such as 8080;8081")
                    )
                    .Where(port => port == 0 || nodeEndpoints.All(endpoint => endpoint.IPEndPoint?.Port != port)),
            ];
    }

    /// <summary>The endpoints that were added in code. Kestrel has no public way to list them.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_CodeBackedListenOptions")]
    public static extern List<ListenOptions> EndpointsOf(KestrelServerOptions server);
}
