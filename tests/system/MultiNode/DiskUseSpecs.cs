using Failover.Core.Store;

namespace Failover.MultiNode;

public sealed class DiskUseSpecs : MultiNodeSpec
{
    private const int Keys = 30;
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Deleted_data_leaves_the_snapshots_without_further_writes(bool standbyInstalls)
    {
        await using var formation = await StartFormation(
            new FormationPlan().With("failover.replication.snapshot-after = 1 MiB")
        );
        var (primary, standby) = (formation.Primary, formation.Standby);
        await formation.Kill(standby);
        formation.LoseDisk(standby);
        for (var i = 0; i < Keys; i++)
            await formation.Put(primary, $"large-{i}", $"\"{new string('x', 100_000)}\"");
        await AwaitAssertAsync(() => Assert.True(SnapshotBytes(primary) > 3 * MiB / 2));
        if (standbyInstalls)
        {
            // After a restart, the primary no longer has the start of its log in memory.
            await formation.Kill(primary);
            await formation.Start(primary);
            await formation.ExpectEpochAfter(new Epoch(1));
        }

        await formation.Start(standby);
        await formation.AwaitInSync();
        string[] nodes = [primary, standby];
        await AwaitAssertAsync(() => Assert.True(SnapshotBytes(standby) > 3 * MiB / 2));

        for (var i = 0; i < Keys; i++)
            await formation.Write(primary, new Command.Delete($"large-{i}"));

        await AwaitAssertAsync(() => Assert.All(nodes, node => Assert.True(SnapshotBytes(node) < MiB)));
        await formation.AwaitEntries([], nodes);

        long SnapshotBytes(string node) =>
            new DirectoryInfo(formation.DirectoryOf(node))
                .EnumerateFiles("*.snapshot", SearchOption.AllDirectories)
                .Sum(file => file.Exists ? file.Length : 0);
    }
}
