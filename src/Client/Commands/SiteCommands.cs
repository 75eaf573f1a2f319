using System.CommandLine;
using System.Text.Json;
using Failover.Client.Api;
using Failover.Client.Output;

namespace Failover.Client.Commands;

/// <summary>Shows or changes which of two sites is active.</summary>
internal static class SiteCommands
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public static Command Create(CommandEnvironment environment, ConnectionOptions connection)
    {
        var to = OptionFactory.Option<string?>("--to", "SITE", "the site to activate (the one currently following)");
        var force = OptionFactory.Flag("--force", "take over without the agreed witness; the other site must be down");
        return OptionFactory.Command(
            "site",
            "Show or change the active site of a two-site deployment",
            connection.Command(
                "status",
                "Show each reachable site's role (active or following) and replication lag",
                async (api, parsed, cancel) =>
                {
                    var sites = await SitesAsync(api, cancel);
                    if (parsed.GetValue(connection.Json))
                        connection.Print(
                            JsonSerializer.SerializeToElement(
                                sites.Select(site => SiteSummary.Of(site.Document)).ToArray(),
                                DocumentsContext.Default.SiteSummaryArray
                            )
                        );
                    else
                        foreach (var (document, _) in sites)
                        {
                            environment.Out.WriteLine(StatusView.Line(document));
                            foreach (var tail in document.Tails)
                                environment.Out.WriteLine($"  tail file: {tail}");
                        }
                },
                connection.Json
            ),
            connection.Command(
                "takeover",
                "Activate the following site; the active site must be unreachable",
                async (api, parsed, cancel) =>
                {
                    var (sites, isForced) = (await SitesAsync(api, cancel), parsed.GetValue(force));
                    var (_, node) = Choose(
                        sites,
                        site => site.Active != site.Site || (isForced && sites.Count == 1),
                        "no following site is reachable"
                    );
                    await OperateAsync(
                        api,
                        node,
                        isForced ? "/site/takeover?force=true" : "/site/takeover",
                        null,
                        cancel
                    );
                },
                force
            ),
            connection.Command(
                "handover",
                "Transfer the active role to the other site gracefully, without failing requests or losing data",
                async (api, parsed, cancel) =>
                {
                    var (_, node) = Choose(
                        await SitesAsync(api, cancel),
                        site => site.Active == site.Site,
                        "no active site is reachable"
                    );
                    var json = parsed.GetValue(to) is { } name ? $$"""{"to":{{ValueText.Quote(name)}}}""" : "{}";
                    await OperateAsync(api, node, "/site/handover", json, cancel);
                },
                to
            )
        );

        async Task OperateAsync(FormationApi api, Uri node, string path, string? json, CancellationToken cancel)
        {
            api.Client.Prefer(node);
            environment.Out.WriteLine(await api.OperateAsync(HttpMethod.Post, path, json, cancel));
        }
    }

    private static (SiteDocument Document, Uri Node) Choose(
        IReadOnlyList<(SiteDocument Document, Uri Node)> sites,
        Func<SiteDocument, bool> matches,
        string error
    ) =>
        sites.FirstOrDefault(site => matches(site.Document)) is { Node: not null } found
            ? found
            : throw new CommandException(error);

    /// <summary>One status per site, from the known node with the most complete information.</summary>
    private static async Task<IReadOnlyList<(SiteDocument Document, Uri Node)>> SitesAsync(
        FormationApi api,
        CancellationToken cancel
    )
    {
        var answers = await Task.WhenAll(
            api.Client.Endpoints.Select(node => api.Client.AskAsync(node, "/site", Timeout, cancel))
        );
        var sites = answers
            .Where(answer => answer is { IsSuccess: true })
            .Select(answer =>
                (FormationApi.Parse(answer!, DocumentsContext.Default.SiteDocument), new Uri(answer!.Endpoint, "."))
            )
            .GroupBy(answer => answer.Item1.Site)
            .OrderBy(site => site.Key, StringComparer.Ordinal)
            .Select(site =>
                site.MinBy(answer => (-answer.Item1.Term, answer.Item1.LagSeconds is null, -answer.Item1.Lag))
            )
            .ToArray();
        return sites.Length > 0
            ? sites
            : throw new CommandException("no reachable node belongs to a site: is failover.site.name set?");
    }
}
