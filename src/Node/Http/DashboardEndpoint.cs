using System.Text;
using System.Text.RegularExpressions;

namespace Failover.Node.Http;

/// <summary>
/// <c>GET /</c>: one page with its styles and scripts in it, so it works below any path. It holds no data of its own and needs no
/// token; what it fetches does.
/// </summary>
internal static partial class DashboardEndpoint
{
    private static readonly Lazy<string> Page = new(() =>
        Part()
            .Replace(
                Read("index.html"),
                part =>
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
                    // Without these the page would have to try, and the browser would note each refusal as an error.
                    var token = settings.Http.RequiresToken ? " data-token" : "";
                    var logs = endpoints.Endpoints.Any(IsOfLogs) ? " data-logs" : "";
                    return TypedResults.Text(
                        Page.Value.Replace("<body>", $"<body{token}{logs}>", StringComparison.Ordinal),
                        "text/html; charset=utf-8"
                    );
                }
            )
            .CountAs("view")
            .AllowAnonymous()
            .ExcludeFromDescription();

    /// <summary>The page itself and this node's own API. Of the other nodes it only asks whether they live, to go on there.</summary>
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
