using System.CommandLine;
using System.Diagnostics;
using Failover.Client.Api;

namespace Failover.Client.Commands;

/// <summary>Rebuilds a formation from one survivor, after showing what that may lose.</summary>
internal static class RecoverCommand
{
    private static readonly TimeSpan RestartTimeout = TimeSpan.FromMinutes(2);

    public static Command Create(CommandEnvironment environment, ConnectionOptions connection)
    {
        var yes = OptionFactory.Flag("--yes", "skip the confirmation prompt");
        var survivor = connection.Node("the data node to keep [default: the responding node]");
        survivor.Arity = ArgumentArity.ZeroOrOne;
        return connection.Command(
            "recover",
            "Rebuild the formation from one data node after permanently losing a majority of the voters",
            async (any, parsed, cancel) =>
            {
                var local = connection.LocalIfAddressed(parsed);
                var name = parsed.GetValue(survivor);
                var endpoint = local
                    ?.Read()
                    .Running.FirstOrDefault(node => name is null ? !node.IsMonitor : node.Name == name)
                    ?.Http
                    ?? (await any.GetAsync("/cluster", cancel)).Endpoint.ToString()[..^"/cluster".Length];
                using var api = connection.Connect(parsed, [endpoint]);
                var plan = FormationApi.Parse(
                    await api.GetAsync("/recovery", cancel),
                    DocumentsContext.Default.RecoveryDocument
                );
                if (name is not null && name != plan.Node)
                    throw new CommandException(
                        $"the responding node is {plan.Node}, not {name}; specify the address of {name} with --endpoint"
                    );

                foreach (var line in Describe(plan))
                    environment.Out.WriteLine(line);
                if (!parsed.GetValue(yes))
                    Confirm(environment, plan.Node);

                environment.Out.WriteLine(
                    await api.OperateAsync(HttpMethod.Post, $"/recovery/{plan.Node}", null, cancel)
                );
                if (local is not null)
                    await local.ForgetAsync(plan.Former, cancel);
                await AwaitRestartAsync(api, new Uri(endpoint), plan, cancel);
                environment.Out.WriteLine(
                    $"recovered: {plan.Node} is the only member. Next, add nodes with empty data directories: failover node add NAME"
                );
            },
            survivor,
            yes
        );
    }

    private static IEnumerable<string> Describe(RecoveryDocument plan)
    {
        yield return $"{plan.Node} will become the only member. Of {plan.InSync + plan.Behind + plan.Missing} partitions:";
        if (plan.InSync > 0)
            yield return $"  {plan.InSync} were in sync when {plan.Node} last saw a majority. Writes acknowledged after that are LOST.";
        if (plan.Behind > 0)
            yield return $"  {plan.Behind} were not in sync on this node. An unknown number of their acknowledged writes are LOST.";
        if (plan.Missing > 0)
            yield return $"  {plan.Missing} have no copy on this node. They start EMPTY.";
        foreach (var (node, inSync) in plan.Reachable.Where(other => other.Value > 0))
            yield return $"{node} is still running and was in sync in {inSync} partitions. Save its data first with `failover export --replica {node}`, or recover from it instead.";
        yield return $"Permanently excluded: {string.Join(", ", plan.Former)}. Their data directories are not changed.";
        yield return "Make sure they are down: if a majority of them is running anywhere, it will keep accepting writes.";
        yield return "Epochs and versions will jump above all earlier ones, so fencing tokens keep increasing.";
    }

    private static void Confirm(CommandEnvironment environment, string node)
    {
        if (!environment.HasKeyboard)
            throw new CommandException("nothing was changed; confirm with --yes");
        environment.Out.Write($"Type {node} to continue: ");
        if (environment.ReadLine()?.Trim() != node)
            throw new CommandException("nothing was changed");
    }

    private static async Task AwaitRestartAsync(
        FormationApi api,
        Uri endpoint,
        RecoveryDocument plan,
        CancellationToken cancel
    )
    {
        for (
            var start = Stopwatch.GetTimestamp();
            Stopwatch.GetElapsedTime(start) < RestartTimeout;
            await Task.Delay(100, cancel)
        )
        {
            if (
                await api.Client.AskAsync(endpoint, "/cluster", TimeSpan.FromSeconds(2), cancel)
                    is { IsSuccess: true } answer
                && FormationApi.Parse(answer, DocumentsContext.Default.ClusterDocument)
                    is { Formation: not null } cluster
                && cluster.Formation != plan.Formation
                && cluster.Partitions.All(partition => partition.Serving)
            )
                return;
        }

        throw new CommandException($"{plan.Node} has not restarted; start it to complete the recovery");
    }
}
