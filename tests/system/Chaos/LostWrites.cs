using System.Net.Http.Json;
using Failover.Core.Store;

namespace Failover.Chaos;

/// <summary>Loses acknowledged writes on purpose, and checks that their versions are not issued again.</summary>
/// <remarks>It runs without the other clients, whose checks assume that nothing is lost. Their earlier writes must survive it.</remarks>
internal sealed class LostWrites(LocalFormation formation, ChaosOptions options, Findings findings)
{
    public const string Name = "lose-writes";

    private const int Writes = 100;

    public async Task Run()
    {
        string[] nodes = [.. formation.Nodes.Where(node => node.Roles.Contains("data")).Select(node => node.Name)];
        var (stale, others) = (nodes[0], nodes[1..]);
        await Kill(stale);
        var lost = await Write();

        foreach (var node in others)
            await Kill(node);

        // They keep their votes, so that a majority can decide.
        foreach (var node in others)
            Directory.Delete(Path.Combine(formation.Directory, node, "store"), recursive: true);
        await formation.StartNodes(nodes);
        for (var partition = 0; partition < options.Partitions; partition++)
            await Force(partition);
        await Incident.AwaitHealthy(formation, options.Partitions);

        findings.Add(
            from write in await Write()
            let highest = lost.Where(each => PartitionOf(each) == PartitionOf(write)).Max(each => (long?)each.Version)
            where write.Version <= highest
            select $"{write.Key} got version {write.Version}, although a lost write had {highest}"
        );
    }

    private Core.PartitionId PartitionOf(Acknowledged write) => HashSlot.PartitionOf(write.Key, options.Partitions);

    private Task Kill(string node)
    {
        var process = formation.ProcessOf(node);
        process.Kill();
        return process.WaitForExit();
    }

    private async Task<Acknowledged[]> Write()
    {
        await using var writer = new SteadyWriter(formation.Node(Incident.Monitor).Http);
        await writer.More(Writes, Incident.Timeout);
        await writer.Stop();
        return [.. writer.All];
    }

    private async Task Force(int partition)
    {
        await formation.Until(
            Incident.Monitor,
            cluster =>
                formation.Nodes.All(node =>
                    node.Name == Incident.Monitor
                    || cluster.Reported(node.Name, partition) is "joining" or "standby" or "candidate"
                ),
            "every replica has started",
            Incident.Timeout
        );
        using var response = await formation.Http.PostAsJsonAsync(
            $"{formation.Node(Incident.Monitor).Http}/failover",
            new { partition, acceptDataLoss = true }
        );
        if (!response.IsSuccessStatusCode)
            throw new InvalidOperationException(
                $"a forced failover was refused: {await response.Content.ReadAsStringAsync()}"
            );
    }
}
