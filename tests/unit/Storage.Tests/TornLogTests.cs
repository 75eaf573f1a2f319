using static Failover.Fixtures.StorageSamples;

namespace Failover.Storage.Tests;

/// <summary>A log whose end was cut or changed. It has three frames: entries 1-2, 3-4 and 5-6.</summary>
public sealed class TornLogTests
{
    private static readonly PartitionId Partition = new(0);
    private static readonly string Segment = LogSegment.PathIn("/data/store", 1);
    private static readonly StorageOptions Options = new(SegmentBytes: 64 << 10);

    private readonly SimulatedDisk _whole = new();

    /// <summary>The offsets at which the header and each frame end.</summary>
    private readonly List<int> _ends = [new SegmentHeader(FileFormat.Shared, default, 1).Bytes.Length];
    private readonly DataId _id;
    private SimulatedDisk _disk;

    public TornLogTests()
    {
        _disk = _whole;
        (var files, (_id, _, _, _, _)) = Open();
        for (var first = 1; first <= 5; first += 2)
        {
            var frameBytes = FrameHeader.Bytes + Add(files, Entries(1, first, first + 1));
            _ends.Add(_ends[^1] + frameBytes);
        }
    }

    [Fact]
    public void Cut_or_zeroed_from_any_byte_on_it_opens_with_the_frames_before()
    {
        for (var length = _ends[0]; length <= _ends[^1]; length++)
        {
            var zeroed = _whole[Segment];
            zeroed.AsSpan(length).Clear();
            foreach (var bytes in new[] { _whole[Segment][..length], zeroed })
            {
                var intact = _ends.Count(end => bytes.AsSpan().StartsWith(_whole[Segment].AsSpan(0, end))) - 1;

                var (files, recovered) = OpenWith(bytes);

                Assert.Null(files.Damage);
                Assert.Equal(_id, recovered.Data);
                Same(Entries(1, 1, 2 * intact), recovered.Entries);
            }
        }
    }

    [Fact]
    public void A_change_of_any_byte_in_the_last_frame_costs_only_that_frame()
    {
        for (var at = _ends[2]; at < _ends[3]; at++)
        {
            var (files, recovered) = OpenWith(Changed(at));

            Assert.Equal(_id, recovered.Data);
            Same(Entries(1, 1, 4), recovered.Entries);
            Assert.Equal((Segment, (long)_ends[2]), (files.TailCut!.Path, files.TailCut.Offset));
            Assert.Equal(Changed(at).AsSpan(_ends[2]).TrimEnd((byte)0).ToArray(), _disk[Segment + ".torn"]);
        }
    }

    [Fact]
    public void A_change_of_any_byte_before_a_whole_frame_costs_the_data_and_says_where()
    {
        for (var at = 0; at < _ends[2]; at++)
        {
            var (files, recovered) = OpenWith(Changed(at));

            Assert.Equal(
                (Segment, (long)_ends.LastOrDefault(end => end <= at)),
                (files.Damage!.Path, files.Damage.Offset)
            );
            Assert.NotEqual(_id, recovered.Data);
            Assert.Empty(recovered.Entries);
        }
    }

    [Fact]
    public void After_a_torn_end_was_cut_the_log_goes_on_and_damage_before_it_is_noticed()
    {
        Add(OpenWith(Changed(_ends[2] + 30)).Files, Entries(2, 5, 9));

        var (files, recovered) = Open();
        Assert.Null(files.TailCut);
        Same([.. Entries(1, 1, 4), .. Entries(2, 5, 9)], recovered.Entries);

        var bytes = _disk[Segment];
        bytes[^1] ^= 1;
        _disk[Segment] = bytes;
        Assert.Equal(_ends[1], Open().Files.Damage!.Offset);
    }

    /// <returns>The length of the frame's content.</returns>
    private static int Add(NodeFiles files, ImmutableArray<LogEntry> entries)
    {
        foreach (var entry in entries)
            files.Add(Partition, entry);
        var bytes = files.PendingBytes;
        files.Commit();
        return bytes;
    }

    private byte[] Changed(int at)
    {
        var bytes = _whole[Segment];
        bytes[at] ^= 0x20;
        return bytes;
    }

    /// <summary>Opens a copy of the disk whose segment has these bytes.</summary>
    private (NodeFiles Files, RecoveredReplica Replica) OpenWith(byte[] segment)
    {
        _disk = _whole.AfterPowerFailure(new Random(0));
        _disk[Segment] = segment;
        return Open();
    }

    private (NodeFiles Files, RecoveredReplica Replica) Open()
    {
        var files = NodeFiles.Open(_disk, "/data", Options);
        return (files, files.Load(Partition)());
    }
}
