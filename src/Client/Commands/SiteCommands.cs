using System.CommandLine;
using System.Text.Json;
using Failover.Client.Api;
using Failover.Client.Output;

namespace Failover.Client.Commands;

/// <summary>Two sites: which one is active, and changing that.</summary>
internal static class SiteCommands
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    public static Command Create(Surroundings surroundings, Remote remote)
    {
        var to = Symbols.Option<string?>("--to", "SITE", "the site that becomes active: the other one");
        var force = Symbols.Flag(
            "--force",
            "also without the witness that the sites agreed on; the other site must be down"
        );
        return Symbols.Command(
            "site",
            "Two sites: which one is active, and changing that",
            remote.Command(
                "status",
                "Each site that answers: active or following, and how far behind",
                async (api, parsed, cancel) =>
                {
                    var sites = await SitesAsync(api, cancel);
                    if (parsed.GetValue(remote.Json))
                        remote.Print(
                            JsonSerializer.SerializeToElement(
                                sites.Select(site => site.Document).ToArray(),
                                DocumentsContext.Default.SiteDocumentArray
                            )
                        );
                    else
                        foreach (var (document, _) in sites)
                        {
                            surroundings.Out.WriteLine(StatusView.Line(document));
                            foreach (var tail in document.Tails)
                                surroundings.Out.WriteLine($"  kept for you: {tail}");
                        }
                },
                remote.Json
            ),
            remote.Command(
                "takeover",
                "Make the site active that follows; its former one must be silent",
                async (api, parsed, cancel) =>
                {
                    var (sites, isForced) = (await SitesAsync(api, cancel), parsed.GetValue(force));
                    var (_, node) = Choose(
                        sites,
                        site => site.Active != site.Site || (isForced && sites.Count == 1),
                        "no site that follows answers"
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
            remote.Command(
                "handover",
                "Let the active site hand over to the other one, planned: no request fails and nothing is lost",
                async (api, parsed, cancel) =>
                {
                    var (_, node) = Choose(
                        await SitesAsync(api, cancel),
                        site => site.Active == site.Site,
                        "no active site answers"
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
            surroundings.Out.WriteLine(await api.OperateAsync(HttpMethod.Post, path, json, cancel));
        }
    }

    private static (SiteDocument Document, Uri Node) Choose(
        IReadOnlyList<(SiteDocument Document, Uri Node)> sites,
        Func<SiteDocument, bool> isMeant,
        string otherwise
    ) =>
        sites.FirstOrDefault(site => isMeant(site.Document)) is { Node: not null } found
            ? found
            : throw new CommandException(otherwise);

    /// <summary>One answer of each site among the known nodes, from the node that knows most.</summary>
    private static async Task<IReadOnlyList<(SiteDocument Document, Uri Node)>> SitesAsync(
        FormationApi api,
        CancellationToken cancel
    )
    {
        var answers = await Task.WhenAll(
            api.Client.Endpoints.Select(node => api.Client.AskAsync(node, "/site", Patience, cancel))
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
            : throw new CommandException("no node of two sites answers: is failover.site.name set?");
    }
}
