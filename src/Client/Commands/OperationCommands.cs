using System.CommandLine;
using System.Text.Json.Nodes;
using Failover.Client.Api;

namespace Failover.Client.Commands;

/// <summary>Commands that change who does what.</summary>
internal static class OperationCommands
{
    public static IEnumerable<Command> All(Surroundings surroundings, Remote remote)
    {
        var to = Symbols.Option<string?>("--to", "NODE", "the node that becomes primary");
        to.CompletionSources.Add(_ => remote.NodeNames());
        var acceptDataLoss = Symbols.Flag(
            "--accept-data-loss",
            "promote even a standby that may lack acknowledged writes"
        );
        var partition = Symbols.Number(
            "--partition",
            "which partition [default: all that wait for recovery, or else 0]",
            0,
            1023
        );
        var yes = Symbols.Flag("--yes", "even if only one voter is left");
        var node = remote.Node("the node");
        return
        [
            remote.MapCommand(
                "switchover",
                "Hand the primary's role over, planned: no request fails",
                async (map, parsed, cancel) =>
                    surroundings.Out.WriteLine(await map.SwitchoverAsync(parsed.GetValue(to), cancel)),
                to
            ),
            remote.Command(
                "failover",
                "Promote a standby without waiting for the primary's consent",
                async (api, parsed, cancel) =>
                {
                    var request = new JsonObject();
                    if (parsed.GetValue(acceptDataLoss))
                        request["acceptDataLoss"] = true;
                    if (parsed.GetValue(partition) is { } number)
                        request["partition"] = number;
                    var json = request.ToJsonString();
                    surroundings.Out.WriteLine(await api.OperateAsync(HttpMethod.Post, "/failover", json, cancel));
                },
                acceptDataLoss,
                partition
            ),
            Plain("rebalance", "Spread the partitions' primaries evenly, by as few switchovers as it takes"),
            Plain(
                "upgrade",
                "Use what a newer release adds, once all nodes run it; the older one cannot come back then"
            ),
            Plain("pause", "Stop automatic failover, and nothing else"),
            Plain("resume", "Allow automatic failover again"),
            Symbols.Command(
                "maintenance",
                "Take a node out of candidacy, or put it back",
                OnNode(
                    "enable",
                    "Do not promote the node; it goes on replicating and voting",
                    HttpMethod.Post,
                    "maintenance"
                ),
                OnNode("disable", "Let the node take part again", HttpMethod.Delete, "maintenance")
            ),
            Symbols.Command(
                "voters",
                "Show or change the nodes whose majority decides who is primary",
                remote.View(
                    "list",
                    "The nodes that vote",
                    "/voters",
                    documents => documents.VotersDocument,
                    (document, _) => Show(document, surroundings.Out)
                ),
                OnNode("add", "Give the node a vote", HttpMethod.Put, "voters"),
                remote.Command(
                    "remove",
                    "Take the node's vote away; it keeps its data",
                    async (api, parsed, cancel) =>
                    {
                        var name = parsed.GetRequiredValue(node);
                        if (!parsed.GetValue(yes))
                            await RefuseTooFewVotersAsync(api, name, cancel);
                        await OperateAsync(api, HttpMethod.Delete, $"/voters/{Uri.EscapeDataString(name)}", cancel);
                    },
                    node,
                    yes
                )
            ),
        ];

        Command Plain(string name, string description) =>
            remote.Command(
                name,
                description,
                (api, _, cancel) => OperateAsync(api, HttpMethod.Post, $"/{name}", cancel)
            );

        Command OnNode(string name, string description, HttpMethod method, string path) =>
            remote.Command(
                name,
                description,
                (api, parsed, cancel) =>
                    OperateAsync(api, method, $"/{path}/{Uri.EscapeDataString(parsed.GetRequiredValue(node))}", cancel),
                node
            );

        async Task OperateAsync(FormationApi api, HttpMethod method, string path, CancellationToken cancel) =>
            surroundings.Out.WriteLine(await api.OperateAsync(method, path, null, cancel));
    }

    private static async Task RefuseTooFewVotersAsync(FormationApi api, string leaving, CancellationToken cancel)
    {
        var document = FormationApi.Parse(
            await api.GetAsync("/voters", cancel),
            DocumentsContext.Default.VotersDocument
        );
        var left = document.Voters.Except([leaving]).ToArray();
        if (left.Length is 1 or 2)
            throw new CommandException(
                $"only {string.Join(" and ", left)} would vote: no write is accepted and nothing fails over without {(left.Length == 1 ? "it" : "both")}; add --yes to do it all the same"
            );
    }

    private static void Show(VotersDocument document, TextWriter output)
    {
        foreach (var voter in document.Voters)
            output.WriteLine(voter);
        if (document.Former.Count > 0)
            output.WriteLine(
                $"the list is changing: until then a majority of the former one ({string.Join(", ", document.Former)}) is needed, too"
            );
    }
}
