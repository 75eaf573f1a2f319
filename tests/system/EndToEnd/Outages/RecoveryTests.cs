using System.Net;

namespace Failover.EndToEnd.Outages;

/// <summary>Nodes return from a power failure with less on their disks than they had acknowledged.</summary>
[Trait("Tier", "Slow")]
public sealed class RecoveryTests
{
    private const int Writes = 200;

    public enum Damage
    {
        HalfTheLog,
        BitInLastEntry,
        BitInTheMiddle,
        BitInSnapshot,
        OlderCopy,
    }

    [Theory]
    [InlineData(Damage.BitInLastEntry, "recovery-wait")]
    [InlineData(Damage.BitInSnapshot, "data-lost")]
    [InlineData(Damage.OlderCopy, "recovery-wait")]
    [Trait("Suite", "Full")]
    public Task Other_kinds_of_damage_lose_nothing_either(Damage damage, string cause) =>
        A_damaged_standby_waits_for_the_intact_primary_and_nothing_is_lost(damage, cause);

    [Theory]
    [InlineData(Damage.HalfTheLog, "recovery-wait")]
    [InlineData(Damage.BitInTheMiddle, "data-lost")]
    public async Task A_damaged_standby_waits_for_the_intact_primary_and_nothing_is_lost(Damage damage, string cause)
    {
        // A replica has no snapshot before its first checkpoint.
        await using var formation = await LocalFormation.Start(
            damage == Damage.BitInSnapshot ? ["--set", "failover.replication.snapshot-after=64KiB"] : []
        );
        var (intact, damaged) = await RestartWithoutThePrimary(formation, damage);

        await formation.UntilOutage(cause, Entry, damaged);
        // This read waits longer than the Monitor does for a primary that it has never heard from.
        Assert.Equal(503, (await formation.Get(Entry, "/kv-store/v1/kv/k0")).Status);
        await formation.StartNode(intact);

        await formation.Roles();
        Assert.Equal(Writes, await WritesOn(formation, intact));
        Assert.Equal(await formation.StateOf(intact), await formation.StateOf(damaged));
        Assert.Empty(Directory.GetFiles(formation.Directory, "*.jsonl", SearchOption.AllDirectories));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Suite", "Full")]
    public async Task After_the_wait_the_missing_writes_go_to_a_tail_file_with_an_alarm_on_every_node(bool isCutShort)
    {
        var seconds = isCutShort ? 3600 : 3;
        await using var formation = await LocalFormation.Start("--set", $"failover.monitor.recovery-wait={seconds}s");
        var (intact, damaged) = await RestartWithoutThePrimary(formation, Damage.HalfTheLog);
        await formation.UntilOutage("recovery-wait", Entry);
        if (isCutShort)
        {
            await formation.Explains(
                "recovery-wait",
                $"recovery is waiting up to {seconds} s for {intact}",
                Entry,
                damaged
            );
            (await formation.Run("failover")).Succeeded();
        }

        await formation.Until(Entry, c => c.Primary() == damaged && c.Serves(), "promoted", MaxWait);
        await formation.StartNode(intact);
        await formation.Roles();

        var tail = Assert.Single(Directory.GetFiles(Path.Combine(formation.DataOf(intact), "tails")));
        await UntilAllNodes(formation, mention: true, tail);
        Assert.Contains(tail, await formation.Status(Entry), StringComparison.Ordinal);
        Assert.Contains("failover_alarms 1", await formation.Metrics(Entry));
        await formation.StopNode(intact);
        await formation.StartNode(intact);
        await formation.Roles();
        await UntilAllNodes(formation, mention: true, tail);
        Assert.Contains("failover_tail_files 1", await formation.Metrics(intact));

        Assert.InRange(await WritesOn(formation, damaged), 1, Writes - 1);
        (await formation.Run("import", tail)).Succeeded();
        Assert.Equal(Writes, await WritesOn(formation, damaged));
        File.Delete(tail);
        await UntilAllNodes(formation, mention: false, tail);
    }

    [Fact]
    [Trait("Suite", "Full")]
    public async Task Two_empty_voters_do_not_promote_an_outdated_copy_until_an_operator_restores_their_votes()
    {
        await using var formation = await LocalFormation.Start();
        var (primary, outdated) = await formation.Roles();
        Assert.Equal(HttpStatusCode.Created, await formation.Put("k", "old"));
        await formation.CutPower(outdated);
        Assert.Equal(HttpStatusCode.OK, await formation.Put("k", "new"));
        string[] emptied = [primary, Entry];
        await formation.CutPower(emptied);
        foreach (var node in emptied)
            Directory.Delete(formation.DataOf(node), recursive: true);

        await formation.StartNode(outdated);
        await formation.UntilOutage("no-majority", outdated);
        foreach (var node in emptied)
            await formation.StartNode(node);

        await formation.Explains(
            "voters-lost",
            $"{primary} and {Entry} started with an empty data directory",
            [outdated, .. emptied]
        );
        Assert.Equal(503, (await formation.Get(outdated, "/kv-store/v1/kv/k")).Status);

        // Restores the votes by copying the survivor's files. docs/operate/recovery.md uses `failover recover` instead.
        await formation.CutPower([outdated, .. emptied]);
        foreach (var node in emptied)
        foreach (var file in (string[])["acceptor", "formation"])
            File.Copy(
                Path.Combine(formation.DataOf(outdated), file),
                Path.Combine(formation.DataOf(node), file),
                overwrite: true
            );
        await formation.StartNodes(formation.Nodes.Select(node => node.Name));
        await formation.Roles();
        Assert.Contains("old", (await formation.Get(Entry, "/kv-store/v1/kv/k")).Body, StringComparison.Ordinal);
    }

    private static async Task<int> WritesOn(LocalFormation formation, string node)
    {
        var entries = SteadyWriter.EntriesOf(await formation.StateOf(node));
        return Enumerable.Range(0, Writes).Count(i => entries.ContainsKey($"k{i}"));
    }

    private static async Task UntilAllNodes(LocalFormation formation, bool mention, string file)
    {
        foreach (var node in formation.Nodes)
            await Until(
                async () =>
                    await formation.Get(node.Name, "/health") is (200, var body)
                    && body.Contains(file, StringComparison.Ordinal) == mention,
                $"/health of {node.Name} mentions the file: {mention}"
            );
    }

    private static async Task<(string Intact, string Damaged)> RestartWithoutThePrimary(
        LocalFormation formation,
        Damage damage
    )
    {
        var (primary, standby) = await formation.Roles();
        var data = formation.DataOf(standby);
        for (var i = 0; i < Writes; i++)
        {
            if (i == Writes / 2 && damage == Damage.OlderCopy)
                (await CommandLine.Run("cp", ["-a", data, $"{data}.old"], MaxWait)).Succeeded();
            Assert.Equal(HttpStatusCode.Created, await formation.Put($"k{i}", new string('v', 100)));
        }

        Assert.Equal((primary, standby), await formation.Roles());
        await formation.CutPower(Entry, primary, standby);
        Inflict(damage, data);
        await formation.StartNodes(Entry, standby);
        return (primary, standby);
    }

    private static void Inflict(Damage damage, string data)
    {
        if (damage == Damage.OlderCopy)
        {
            Directory.Delete(data, recursive: true);
            Directory.Move($"{data}.old", data);
            return;
        }

        var pattern = damage == Damage.BitInSnapshot ? "*.snapshot" : "*.segment";
        var file = Directory.GetFiles(Path.Combine(data, "store"), pattern).Max()!;
        var bytes = File.ReadAllBytes(file);
        var end = bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        if (damage == Damage.HalfTheLog)
            bytes = bytes[..(end / 2)];
        else
            bytes[damage == Damage.BitInLastEntry ? end - 30 : end / 2] ^= 4;
        File.WriteAllBytes(file, bytes);
    }
}
