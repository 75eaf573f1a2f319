using Failover.Storage.Legacy;
using static Failover.Fixtures.StorageSamples;

namespace Failover.Storage.Tests;

/// <summary>Directories of formats 1 and 3 move into the store at start-up. The data is that of the release fixtures.</summary>
public sealed class MigrationTests
{
    private const string Own = "/data/partition-0";
    private const string Format1 = "b218f3a";
    private const string Format3 = "3f90a65";
    private static readonly PartitionId Partition = new(0);
    private static readonly StoreLayout Layout = new("/data");
    private static readonly StorageOptions Options = new(SegmentBytes: 64 << 10);

    [Theory]
    [Trait("Tier", "Slow")]
    [InlineData(Format1, false)]
    [InlineData(Format3, false)]
    [InlineData(Format3, true)]
    public void A_power_failure_at_any_operation_loses_nothing(string release, bool continuesInSharedLog)
    {
        var stored = Stored(release);
        var expected = PartitionDirectory.Recover(Copy(stored), Own)!;
        if (continuesInSharedLog)
            expected = ContinueInSharedLog(stored, expected);
        Assert.NotEmpty(expected.Uncommitted);

        var (isCutOff, operations) = (true, 0);
        for (; isCutOff; operations++)
        {
            var disk = Copy(stored);
            disk.PowerFailsAfter = operations;
            var failure = Record.Exception(() => Open(disk))?.GetBaseException();
            isCutOff = failure is not null && Assert.IsType<PowerFailureException>(failure) is not null;
            disk.PowerFailsAfter = null;

            // The power has failed, or only the process has died.
            foreach (var found in new[] { disk.AfterPowerFailure(new Random(operations)), disk })
            {
                AssertSame(expected, Open(found));
                Assert.Equal(["/data/store"], found.List("/data"));
                Assert.DoesNotContain(found.Files, path => path.Contains(".format3", StringComparison.Ordinal));
                AssertSame(expected, Open(found.AfterPowerFailure(new Random(operations))));
            }
        }

        Assert.InRange(operations, 10, int.MaxValue);
    }

    [Theory]
    [InlineData(Format1, ".snap")]
    [InlineData(Format1, ".seg")]
    [InlineData(Format3, ".snapshot")]
    [InlineData(Format3, ".segment")]
    public void A_directory_with_a_missing_or_changed_file_is_set_aside(string release, string extension)
    {
        var stored = Stored(release);
        var (id, path) = (Open(Copy(stored)).Data, stored.List(Own, extension).Single());
        foreach (var isMissing in new[] { true, false })
        {
            var (disk, bytes) = (Copy(stored), stored[path]);
            bytes[20] ^= 1;
            disk[path] = bytes;
            if (isMissing)
                disk.Delete(path);
            var files = disk.List(Own).Select(Path.GetFileName);

            var recovered = Open(disk);

            Assert.Single(recovered.Problems);
            Assert.Equal((false, Position.Zero), (recovered.Data == id, recovered.Tail));
            Assert.Equal(files, disk.List($"{Own}.damaged-1").Select(Path.GetFileName));
        }
    }

    [Fact]
    public void A_replica_whose_own_directory_is_gone_gets_a_new_id()
    {
        var (disk, id) = (new SimulatedDisk(), new DataId(Guid.NewGuid()));
        new Catalog(new(Guid.NewGuid()), 1, 0, [new(Partition, id, ReplicaKind.Private)]).Save(disk, Layout.Store);

        Assert.NotEqual(id, Open(disk).Data);
    }

    [Fact]
    public void A_directory_that_appears_after_the_migration_is_set_aside()
    {
        var (disk, other) = (Stored(Format3), Stored(Format1));
        var migrated = Open(disk);
        foreach (var path in other.Files)
            disk[path] = other[path];

        AssertSame(migrated, Open(disk));
        Assert.NotEmpty(disk.List($"{Own}.damaged-1"));
    }

    private static SimulatedDisk Stored(string release)
    {
        using var directory = new TemporaryDirectory();
        ReleaseData.Unpack(release, directory.Path);
        var disk = new SimulatedDisk();
        foreach (var path in Directory.GetFiles(directory["app1/partition-0"]))
        {
            // The megabytes of zeros at a log's end would only take time.
            var bytes = File.ReadAllBytes(path);
            var length = Math.Min(bytes.Length, bytes.AsSpan().TrimEnd((byte)0).Length + 64);
            disk.WriteAtomically($"{Own}/{Path.GetFileName(path)}", bytes.AsSpan(0, length));
        }

        return disk;
    }

    /// <summary>Leaves the files as releases 0.3.0 and 0.4.0 do between their move to the shared log and their next snapshot.</summary>
    private static RecoveredReplica ContinueInSharedLog(SimulatedDisk disk, RecoveredReplica own)
    {
        var file = SnapshotFile.Read(disk, disk.List(Own, SnapshotFile.Extension).Single());
        var ownLog = new LogReader(disk, Own, FileFormat.Legacy, own.Data, file.FirstFrame);
        ownLog.Recover(_ => { });
        var entry = new CatalogEntry(
            Partition,
            own.Data,
            ReplicaKind.Shared,
            FirstFrame: 1,
            PrivateEnd: ownLog.NextFrame
        );
        disk.Move(Own, Layout.Retired(entry));

        var catalog = new Catalog(new(Guid.NewGuid()), 1, 1, [entry]);
        catalog.Save(disk, Layout.Store);
        using var log = new SegmentedLog(disk, new(disk, Layout.Store, FileFormat.Shared, catalog.Log, 1), 4 << 10);
        var next = Entry(own.Tail.Epoch.Value + 1, own.Tail.Sequence + 1);
        log.Select(own.Data);
        log.Add(next);
        log.Commit();
        return own with { Entries = own.Entries.Add(next) };
    }

    private static void AssertSame(RecoveredReplica expected, RecoveredReplica actual)
    {
        Assert.Empty(actual.Problems);
        Assert.Equal(expected.Data, actual.Data);
        Assert.Equal(Describe(expected.Snapshot), Describe(actual.Snapshot));
        Assert.Equal(expected.Uncommitted, actual.Uncommitted);
    }

    private static SimulatedDisk Copy(SimulatedDisk disk) => disk.AfterPowerFailure(new Random(0));

    private static RecoveredReplica Open(SimulatedDisk disk)
    {
        using var files = NodeFiles.Open(disk, "/data", Options);
        Assert.Null(files.Damage);
        return files.Load(Partition)();
    }
}
