using static Failover.Fixtures.StorageSamples;

namespace Failover.Storage.Tests;

/// <summary>
/// A store whose files were changed behind its back. Partition 1 has a snapshot, and the others have only log.
/// Each has entries 1 to 4; the last two are in the second segment, one frame each.
/// </summary>
public sealed class SharedDamageTests
{
    private static readonly StorageOptions Options = new(SegmentBytes: 4 << 10);
    private static readonly PartitionId[] Partitions = [new(0), new(1), new(2)];

    private readonly SimulatedDisk _whole = new();
    private readonly DataId[] _ids;
    private readonly string[] _segments;
    private SimulatedDisk _disk;

    public SharedDamageTests()
    {
        var files = NodeFiles.Open(_whole, "/data", Options);
        _ids = [.. Partitions.Select(p => files.Load(p)().Data)];
        Append(files, 1, Partitions);
        Checkpoint(files, Partitions[1], 1);
        Append(files, 2, Partitions);
        files = NodeFiles.Open(_whole, "/data", Options);
        Append(files, 3, Partitions);
        Append(files, 4, Partitions);
        _segments = _whole.List("/data/store", LogSegment.Extension);
        _disk = Copy();
    }

    [Fact]
    public void A_change_of_any_byte_costs_the_last_frame_or_else_every_id()
    {
        var outcomes = new List<bool>();
        foreach (var path in _segments.Append("/data/store/catalog"))
        {
            for (var at = 0; at < _whole[path].AsSpan().TrimEnd((byte)0).Length; at++)
            {
                _disk = Copy();
                Change(path, at);
                var changed = _disk[path];

                var (files, replicas) = Open();

                outcomes.Add(files.Damage is null);
                if (files.Damage is null)
                {
                    Assert.Equal(_segments[1], files.TailCut!.Path);
                    Assert.Equal(_ids.Select(id => (id, At(1, 3))), replicas.Select(r => (r.Data, r.Tail)));
                    continue;
                }

                Assert.Equal(path, files.Damage.Path);
                Assert.Equal(changed, _disk[Aside(path)]);
                AreAllNew(replicas);
            }
        }

        Assert.Equal(2, outcomes.Distinct().Count());
    }

    [Fact]
    public void A_flipped_bit_in_the_format_number_is_not_taken_for_another_release()
    {
        var bytes = _disk[_segments[0]];
        bytes[FileFormat.MagicBytes - 1] ^= 0x04;
        _disk[_segments[0]] = bytes;

        Assert.Equal(_segments[0], Open().Files.Damage?.Path);
    }

    [Theory]
    [InlineData("copy.segment")]
    [InlineData("00000000000000000001 (1).segment")]
    [InlineData("backup.snapshot")]
    public void A_stray_file_is_neither_read_nor_deleted(string name)
    {
        string[] strays =
        [
            .. _disk.Files.Select(Path.GetDirectoryName).Distinct().Select(directory => $"{directory}/{name}"),
        ];
        foreach (var path in strays)
            _disk.WriteAtomically(path, [1, 2, 3]);

        Assert.Equal(_ids.Select(id => (id, At(1, 4))), Open().Replicas.Select(r => (r.Data, r.Tail)));
        Assert.Empty(strays.Except(_disk.Files));
    }

    [Fact]
    public void A_missing_segment_or_catalog_sets_all_other_files_aside()
    {
        foreach (var missing in _segments.Append("/data/store/catalog"))
        {
            _disk = Copy();
            _disk.Delete(missing);
            var rest = _disk.Files.ToArray();

            var (files, replicas) = Open();

            Assert.NotNull(files.Damage);
            Assert.All(rest, path => Assert.Contains(Aside(path), _disk.Files));
            AreAllNew(replicas);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Damage_to_one_replicas_snapshot_costs_only_that_replica_and_keeps_its_records(bool isMissing)
    {
        const int partition = 1;
        var path = Assert.Single(_disk.List("/data/store", SnapshotFile.Extension));
        if (isMissing)
            _disk.Delete(path);
        else
            Change(path, _disk[path].AsSpan().LastIndexOfAnyExcept((byte)0));

        var (files, replicas) = Open();

        Assert.Null(files.Damage);
        Assert.Single(replicas[partition].Problems);
        AreAllNew([replicas[partition]]);
        Assert.Equal(2, replicas.Count(r => _ids.Contains(r.Data) && r.Tail == At(1, 4)));
        var aside = $"/data/partition-{partition}.damaged-1";
        Same(Entries(1, 2, 4), EntryCodec.TakeAll(_disk[$"{aside}/records"]));
        Assert.Equal(!isMissing, _disk.Files.Contains(path.Replace("/data/store", aside, StringComparison.Ordinal)));
        Assert.Equal(replicas.Select(r => r.Data), Open().Replicas.Select(r => r.Data));
    }

    [Fact]
    public void Entries_that_reuse_the_number_of_a_damaged_last_frame_follow_a_snapshot_that_covered_it()
    {
        Checkpoint(Open().Files, Partitions[2], 4);
        Change(_segments[1], _disk[_segments[1]].Length - 1);

        Append(Open().Files, 5, Partitions[2..]);

        Assert.Equal([At(1, 3), At(1, 3), At(1, 5)], Open().Replicas.Select(r => r.Tail));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_log_that_ends_before_its_recorded_end_keeps_the_remaining_entries_under_new_ids(bool isTruncated)
    {
        var options = Options with { ExpectedEnd = Open().Files.End };
        Assert.Null(NodeFiles.Open(_disk, "/data", options).Shortfall);
        Assert.Equal(_ids, Open().Replicas.Select(r => r.Data));
        var last = _disk[_segments[^1]].AsSpan().TrimEnd((byte)0).Length - 1;
        if (isTruncated)
            _disk[_segments[^1]] = _disk[_segments[^1]][..last];
        else
            Change(_segments[^1], last);

        var files = NodeFiles.Open(_disk, "/data", options);

        Assert.NotNull(files.Shortfall);
        (DataId Id, Position Tail)[] replicas =
        [
            .. Partitions.Select(p => files.Load(p)()).Select(r => (r.Data, r.Tail)),
        ];
        Assert.All(replicas, r => Assert.Equal((false, At(1, 3)), (_ids.Contains(r.Id), r.Tail)));
        _disk = _disk.AfterPowerFailure(new Random(0));
        Assert.Equal(replicas, Open().Replicas.Select(r => (r.Data, r.Tail)));
    }

    private static void Append(NodeFiles files, int sequence, PartitionId[] partitions)
    {
        Array.ForEach(partitions, partition => files.Add(partition, Entry(1, sequence)));
        files.Commit();
    }

    private static void Checkpoint(NodeFiles files, PartitionId partition, int sequence)
    {
        var job = files.Checkpoint(partition, SnapshotAt(At(1, sequence)), []);
        job.Write();
        job.Finish();
        files.Commit();
    }

    private static string Aside(string path) => path.Replace("/store/", "/store.damaged-1/", StringComparison.Ordinal);

    private void AreAllNew(RecoveredReplica[] replicas) =>
        Assert.All(replicas, r => Assert.Equal((false, Position.Zero), (_ids.Contains(r.Data), r.Tail)));

    private SimulatedDisk Copy() => _whole.AfterPowerFailure(new Random(0));

    private void Change(string path, int at)
    {
        var bytes = _disk[path];
        bytes[at] ^= 0x20;
        _disk[path] = bytes;
    }

    private (NodeFiles Files, RecoveredReplica[] Replicas) Open()
    {
        var files = NodeFiles.Open(_disk, "/data", Options);
        return (files, [.. Partitions.Select(p => files.Load(p)())]);
    }
}
