using static Failover.Node.Tests.Storage.StorageSamples;

namespace Failover.Node.Tests.Storage;

/// <summary>A format 3 log whose files were cut or changed behind the store's back. It has three frames: entries 1-2, 3-4, 5-6.</summary>
public sealed class DamageTests
{
    private const string Directory = "/data/partition-0";
    private static readonly string Segment = LogSegment.PathIn(Directory, 1);
    private static readonly StorageOptions Options = new(SegmentBytes: 64 << 10);

    private readonly SimulatedDisk _whole = new();
    private const int HeaderBytes = 36;

    private readonly List<int> _ends = [HeaderBytes];
    private readonly Recovered _before;
    private SimulatedDisk _disk;

    public DamageTests()
    {
        (var files, _before) = PartitionFiles.Open(_whole, Directory, Options);
        for (var first = 1; first <= 5; first += 2)
        {
            foreach (var entry in Entries(1, first, first + 1))
                files.Log.Add(entry);
            files.Log.Commit();
            _ends.Add(HeaderBytes + (int)files.BytesSinceSnapshot);
        }
        files.Dispose();
        _disk = Copy();
    }

    [Fact]
    public void Cut_or_zeroed_from_any_byte_on_it_opens_with_the_frames_before()
    {
        for (var length = HeaderBytes; length <= _ends[^1]; length++)
        {
            var zeroed = _whole[Segment];
            zeroed.AsSpan(length).Clear();
            foreach (var bytes in new[] { _whole[Segment][..length], zeroed })
            {
                var recovered = OpenWith(bytes);

                Assert.Empty(recovered.Problems);
                Assert.Equal(_before.Data, recovered.Data);
                Same(Entries(1, 1, 2 * (_ends.Count(end => end <= length) - 1)), recovered.Entries);
            }
        }
    }

    [Fact]
    public void A_change_of_any_byte_in_the_last_frame_costs_only_that_frame()
    {
        for (var at = _ends[2]; at < _ends[3]; at++)
        {
            var recovered = OpenWith(Changed(at));

            Assert.Empty(recovered.Problems);
            Assert.Equal(_before.Data, recovered.Data);
            Same(Entries(1, 1, 4), recovered.Entries);
            Assert.Equal((Segment, (long)_ends[2]), (recovered.TailCut!.Path, recovered.TailCut.Offset));
            Assert.Equal(Changed(at).AsSpan(_ends[2]).TrimEnd((byte)0).ToArray(), _disk[Segment + ".torn"]);
        }
    }

    [Fact]
    public void Files_of_another_version_are_not_damaged_and_stay_where_they_are()
    {
        var snapshot = PartitionFiles.Snapshot(Directory, 1);
        var older = _disk[snapshot];
        older[7]--;
        _disk[snapshot] = older;
        var files = _disk.List(Directory);

        var refused = Assert.Throws<UnknownFormatException>(() => PartitionFiles.Open(_disk, Directory, Options));

        Assert.Contains("it was written by another version of the program", refused.Message, StringComparison.Ordinal);
        Assert.Equal(files, _disk.List(Directory));
    }

    [Fact]
    public void A_change_of_any_byte_before_a_whole_frame_costs_the_data_and_says_where()
    {
        for (var at = 0; at < _ends[2]; at++)
        {
            var recovered = OpenWith(Changed(at));

            var problem = Assert.Single(recovered.Problems);
            Assert.Equal((Segment, (long)_ends.LastOrDefault(end => end <= at)), (problem.Path, problem.Offset));
            Assert.NotEqual(_before.Data, recovered.Data);
            Assert.Empty(recovered.Entries);
            Assert.Contains($"{Directory}.damaged-1/{Path.GetFileName(Segment)}", _disk.Files);
        }
    }

    [Fact]
    public void After_a_torn_end_was_cut_the_log_goes_on_and_damage_before_it_is_noticed()
    {
        OpenWith(Changed(_ends[2] + 30), files =>
        {
            foreach (var entry in Entries(2, 5, 9))
                files.Log.Add(entry);
            files.Log.Commit();
        });

        var recovered = Open();
        Assert.Null(recovered.TailCut);
        Same([.. Entries(1, 1, 4), .. Entries(2, 5, 9)], recovered.Entries);

        var bytes = _disk[Segment];
        bytes[^1] ^= 1;
        _disk[Segment] = bytes;
        Assert.Equal(_ends[1], Assert.Single(Open().Problems).Offset);
    }

    [Fact]
    public void A_file_that_is_missing_or_changed_or_anothers_costs_the_data_and_each_damage_gets_a_place_of_its_own()
    {
        var snapshot = PartitionFiles.Snapshot(Directory, 1);
        var other = new SimulatedDisk();
        PartitionFiles.Open(other, Directory, Options).Files.Dispose();
        Action<SimulatedDisk>[] damages =
        [
            disk => disk.Delete(Segment),
            disk => disk.Delete(snapshot),
            disk => disk[snapshot] = [.. disk[snapshot], 0],
            disk => disk[Segment] = other[Segment],
        ];
        foreach (var damage in damages)
        {
            _disk = Copy();
            damage(_disk);

            var recovered = Open();

            Assert.Single(recovered.Problems);
            Assert.NotEqual(_before.Data, recovered.Data);
            Assert.Contains(_disk.Files, f => f.StartsWith($"{Directory}.damaged-1/", StringComparison.Ordinal));

            _disk[snapshot] = [1, 2, 3];
            Assert.Single(Open().Problems);
            Assert.Contains(_disk.Files, f => f.StartsWith($"{Directory}.damaged-2/", StringComparison.Ordinal));
        }
    }

    private SimulatedDisk Copy() => _whole.AfterPowerFailure(new Random(0));

    private byte[] Changed(int at)
    {
        var bytes = _whole[Segment];
        bytes[at] ^= 0x20;
        return bytes;
    }

    /// <summary>Opens a copy of the disk whose segment has these bytes.</summary>
    private Recovered OpenWith(byte[] segment, Action<PartitionFiles>? then = null)
    {
        _disk = Copy();
        _disk[Segment] = segment;
        return Open(then);
    }

    private Recovered Open(Action<PartitionFiles>? then = null)
    {
        var (files, recovered) = PartitionFiles.Open(_disk, Directory, Options);
        then?.Invoke(files);
        files.Dispose();
        return recovered;
    }
}
