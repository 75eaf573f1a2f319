using System.Text;
using System.Text.RegularExpressions;
using Failover.Core.Membership;
using Microsoft.AspNetCore.Http.Features;

namespace Failover.Node.Http;

/// <summary>
/// <c>GET /</c>: a single page with inline styles and scripts, so it works under any path prefix. The page contains no data and needs
/// no token; its API requests do.
/// </summary>
internal static partial class DashboardEndpoint
{
    private static readonly Lazy<string> Page = new(() =>
        Part()
            .Replace(Read("index.html"), part =>
                part.Groups["script"] is { Success: true, Value: var script }
                    ? $"<script>{Read(script)}</script>"
                    : $"<style>{Read(part.Groups["style"].Value)}</style>"
            )
    );

    public static void MapDashboard(this IEndpointRouteBuilder api) =>
        api.MapMethods(
                "/",
                ["GET", "HEAD"],
                (HttpResponse response, INodeService node, NodeSettings settings, EndpointDataSource endpoints) =>
                {
                    response.Headers.ContentSecurityPolicy = Policy(node);
                    response.Headers.CacheControl = "no-cache";
                    response.Headers["Referrer-Policy"] = "no-referrer";
                    // Without these flags the page would have to probe, and the browser would log each refusal as an error.
                    var token = settings.Http.RequiresToken ? " data-token" : "";
                    var logs = endpoints.Endpoints.Any(IsOfLogs) ? " data-logs" : "";
                    var body = $"<body data-level=\"{ProtocolLevel.Newest.Value}\"{token}{logs}>";
                    return TypedResults.Text(
                        Page.Value.Replace("<body>", body, StringComparison.Ordinal),
                        "text/html; charset=utf-8"
                    );
                }
            )
            .CountAs("view")
            .AllowAnonymous()
            .ExcludeFromDescription();

    /// <summary>Reports the caller's role in a header, so that the dashboard offers only the actions that its token permits.</summary>
    public static void ReportAccessRole(this HttpContext context) =>
        context.Response.Headers["Failover-Access-Role"] = context
            .Features.GetRequiredFeature<Credential>()
            .Role.ToString()
            .ToLowerInvariant();

    /// <summary>Allows this node's API, and the liveness probes with which the page finds another node.</summary>
    private static string Policy(INodeService node)
    {
        var others = node
            .Current.Nodes.Select(n => n.Http)
            .Concat(node.Sites?.Describe().OtherNodes ?? [])
            .Select(address => Uri.TryCreate(address, UriKind.Absolute, out var uri) ? uri : null)
            .Where(uri => uri is { Scheme: "http" or "https" })
            .Select(uri => uri!.GetLeftPart(UriPartial.Authority))
            .Where(address => Ascii.IsValid(address));
        return "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; img-src data:; "
            + $"connect-src {string.Join(' ', others.Prepend("'self'"))}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
    }

    private static bool IsOfLogs(Endpoint endpoint) =>
        endpoint is RouteEndpoint { RoutePattern.RawText: "/api/logs/status" };

    private static string Read(string name)
    {
        using var file = new StreamReader(
            typeof(DashboardEndpoint).Assembly.GetManifestResourceStream($"dashboard/{name}")!
        );
        return file.ReadToEnd();
    }

    [GeneratedRegex("""<script src="(?<script>[^"]+)"></script>|<link rel="stylesheet" href="(?<style>[^"]+)">""")]
    private static partial Regex Part();
}
