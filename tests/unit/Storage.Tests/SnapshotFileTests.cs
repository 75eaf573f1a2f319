using Failover.Core.Store;
using static Failover.Fixtures.StorageSamples;

namespace Failover.Storage.Tests;

public sealed class SnapshotFileTests
{
    private const string File = "/snapshot";
    private readonly SimulatedDisk _disk = new();

    public static TheoryData<int> Indexes => [.. Enumerable.Range(0, Snapshots.Length)];

    private static Snapshot[] Snapshots =>
        [
            Snapshot.Empty,
            TypedSnapshot(hashFields: 6_000),
            SnapshotAt(At(1, 5), keys: 40_000),
            new Snapshot(
                At(4, 99),
                [new EpochStart(new Epoch(1), 1), new EpochStart(new Epoch(4), 50)],
                StoredMap.Empty.With(
                    KeyValuePair.Create<Bytes, StoredValue>("k", new StoredValue("\"v\"", 3)),
                    KeyValuePair.Create<Bytes, StoredValue>("ü", new StoredValue("{}", 4))
                ),
                [
                    new SessionRecord(
                        "c",
                        1,
                        At(4, 98),
                        [
                            new(1, 11, CommandResult.None.Instance),
                            new(2, 12, new CommandResult.Stored(5, true)),
                            new(3, 13, new CommandResult.Stored(6, false)),
                            new(4, 14, new CommandResult.Updated(7, 3)),
                            new(5, 15, CommandResult.Deleted.Instance),
                            new(6, 16, CommandResult.NotFound.Instance),
                            new(7, 17, new CommandResult.VersionMismatch(9)),
                            new(8, 18, CommandResult.SessionExpired.Instance),
                            new(9, 19, CommandResult.RequestReused.Instance),
                            new(10, 20, new CommandResult.Added(-1)),
                            new(11, 21, CommandResult.NotAdded.Instance),
                        ],
                        At(1, 3)
                    ),
                    new SessionRecord("d", 0, At(1, 3), [], At(0, 0)),
                ]
            ),
        ];

    [Theory]
    [MemberData(nameof(Indexes))]
    public void Is_read_as_it_was_written(int index)
    {
        var snapshot = Snapshots[index];
        var written = new SnapshotFile(new DataId(Guid.NewGuid()), 12, snapshot);

        written.Write(_disk, File);
        var read = SnapshotFile.Read(_disk, File);

        Assert.Equal((written.Data, written.FirstFrame), (read.Data, read.FirstFrame));
        Assert.Equal(Describe(snapshot), Describe(read.Snapshot));
    }

    [Fact]
    public void A_change_of_any_byte_and_a_cut_at_any_byte_are_noticed()
    {
        new SnapshotFile(new DataId(Guid.NewGuid()), 12, TypedSnapshot()).Write(_disk, File);
        var whole = _disk[File];

        for (var at = 0; at < whole.Length; at++)
        {
            var changed = whole.ToArray();
            changed[at] ^= 0x40;
            foreach (var damaged in new[] { changed, whole[..at] })
            {
                _disk[File] = damaged;
                Assert.Throws<CorruptFileException>(() => SnapshotFile.Read(_disk, File));
            }
        }
    }
}
