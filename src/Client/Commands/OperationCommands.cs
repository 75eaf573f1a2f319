using System.CommandLine;
using System.Text.Json.Nodes;
using Failover.Client.Api;

namespace Failover.Client.Commands;

/// <summary>Commands for failover, switchover, maintenance and voters.</summary>
internal static class OperationCommands
{
    public static IEnumerable<Command> All(CommandEnvironment environment, ConnectionOptions connection)
    {
        var to = OptionFactory.Option<string?>("--to", "NODE", "the node to promote");
        to.CompletionSources.Add(_ => connection.NodeNames());
        var acceptDataLoss = OptionFactory.Flag(
            "--accept-data-loss",
            "allow promoting a standby that may be missing acknowledged writes"
        );
        var partition = OptionFactory.Number(
            "--partition",
            "partition number [default: all partitions awaiting recovery, otherwise 0]",
            0,
            1023
        );
        var yes = OptionFactory.Flag("--yes", "proceed even if only one voter would remain");
        var node = connection.Node("node name");
        return
        [
            connection.MapCommand(
                "switchover",
                "Transfer the primary role gracefully, without failing any request",
                async (map, parsed, cancel) =>
                    environment.Out.WriteLine(await map.SwitchoverAsync(parsed.GetValue(to), cancel)),
                to
            ),
            connection.Command(
                "failover",
                "Force the promotion of a standby without the primary's cooperation",
                async (api, parsed, cancel) =>
                {
                    var request = new JsonObject();
                    if (parsed.GetValue(acceptDataLoss))
                        request["acceptDataLoss"] = true;
                    if (parsed.GetValue(partition) is { } number)
                        request["partition"] = number;
                    var json = request.ToJsonString();
                    environment.Out.WriteLine(await api.OperateAsync(HttpMethod.Post, "/failover", json, cancel));
                },
                acceptDataLoss,
                partition
            ),
            Plain("bootstrap", "Create a new, empty formation without waiting for the missing voters"),
            Plain("rebalance", "Distribute primaries evenly across nodes, using as few switchovers as possible"),
            Plain("upgrade", "Enable a new release's features once all nodes run it; prevents rolling back"),
            Plain("pause", "Pause automatic failover, and keep handlers from starting or stopping their servers"),
            Plain("resume", "Resume automatic failover"),
            OnNode(
                "reinit",
                "Replace the data of a standby's application with a copy from the primary",
                HttpMethod.Post,
                "reinit"
            ),
            OptionFactory.Command(
                "maintenance",
                "Enable or disable maintenance mode for a node",
                OnNode(
                    "enable",
                    "Exclude the node from promotion; it continues to replicate and vote",
                    HttpMethod.Post,
                    "maintenance"
                ),
                OnNode("disable", "Make the node eligible for promotion again", HttpMethod.Delete, "maintenance")
            ),
            OptionFactory.Command(
                "voters",
                "List or change the voters, whose majority elects the primary",
                connection.View(
                    "list",
                    "List the voters",
                    "/voters",
                    documents => documents.VotersDocument,
                    (document, _) => Show(document, environment.Out)
                ),
                OnNode("add", "Add a node to the voters", HttpMethod.Put, "voters"),
                connection.Command(
                    "remove",
                    "Remove a node from the voters; it keeps its data",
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
            connection.Command(name, description, (api, _, cancel) =>
                OperateAsync(api, HttpMethod.Post, $"/{name}", cancel)
            );

        Command OnNode(string name, string description, HttpMethod method, string path) =>
            connection.Command(
                name,
                description,
                (api, parsed, cancel) =>
                    OperateAsync(api, method, $"/{path}/{Uri.EscapeDataString(parsed.GetRequiredValue(node))}", cancel),
                node
            );

        async Task OperateAsync(FormationApi api, HttpMethod method, string path, CancellationToken cancel) =>
            environment.Out.WriteLine(await api.OperateAsync(method, path, null, cancel));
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
                $"only {string.Join(" and ", left)} would vote: writes and failover would depend on {(left.Length == 1 ? "it" : "both")}; add --yes to proceed anyway"
            );
    }

    private static void Show(VotersDocument document, TextWriter output)
    {
        foreach (var voter in document.Voters)
            output.WriteLine(voter);
        if (document.Former.Count > 0)
            output.WriteLine(
                $"a voter change is in progress: a majority of the previous voters ({string.Join(", ", document.Former)}) is also required"
            );
    }
}
