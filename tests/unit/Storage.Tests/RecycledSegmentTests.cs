using System.Runtime.InteropServices;
using System.Text;
using Failover.Core.Memory;
using static Failover.Fixtures.StorageSamples;

namespace Failover.Storage.Tests;

/// <summary>A log that overwrites its obsolete segments, so that stale frames follow its end.</summary>
public sealed class RecycledSegmentTests : IDisposable
{
    private const int SegmentBytes = 16 << 10;
    private static readonly StorageOptions Options = new(SegmentBytes, LogBytes: 2 * SegmentBytes);
    private static readonly PartitionId Partition = new(0);

    private readonly SimulatedDisk _disk = new();
    private readonly NodeFiles _files;
    private long _last;

    public RecycledSegmentTests()
    {
        _files = NodeFiles.Open(_disk, "/data", Options);
        _files.Load(Partition)();
    }

    private string[] Segments => _disk.List("/data/store", LogSegment.Extension);

    public void Dispose() => _files.Dispose();

    [Fact]
    public void A_busy_log_creates_no_segments()
    {
        Cycle();
        Cycle();
        var created = 0;
        _disk.Before = (operation, path) =>
            created += operation == "open" && path.EndsWith(".segment.tmp", StringComparison.Ordinal) ? 1 : 0;

        for (var i = 0; i < 5; i++)
            Cycle();

        Assert.Equal(0, created);
        Assert.StartsWith("FOVRLOG70.4.0", Encoding.ASCII.GetString(_disk[Segments[^1]]), StringComparison.Ordinal);
    }

    [Fact]
    public void Stale_frames_are_neither_replayed_nor_reported_as_a_torn_write()
    {
        StartRecycledSegment();
        Append();
        Assert.Contains(_disk[Segments[^1]][(SegmentBytes / 2)..], b => b != 0);

        var (files, recovered, disk) = Recover();

        Assert.Equal((null, null, At(1, _last)), (files.Damage, files.TailCut, recovered.Tail));
        Assert.DoesNotContain(disk.Files, f => f.EndsWith(".torn", StringComparison.Ordinal));
    }

    [Fact]
    public void A_recycled_segment_without_a_frame_is_not_reported_as_a_torn_write()
    {
        StartRecycledSegment();
        Checkpoint();
        var crashed = _disk;
        _disk.Before = (operation, _) =>
            crashed = operation == "pwrite" ? _disk.AfterPowerFailure(new Random(0)) : crashed;

        Append(SegmentBytes - 200);

        Assert.Equal((byte)'7', crashed[Segments[^1]][7]);
        using var files = NodeFiles.Open(crashed, "/data", Options);
        Assert.Equal((null, null, At(1, _last - 1)), (files.Damage, files.TailCut, files.Load(Partition)().Tail));
    }

    [Fact]
    public void A_power_failure_at_any_step_of_recycling_loses_nothing()
    {
        StartRecycledSegment();
        Checkpoint();
        var (spare, random, crashes) = (Segments[0], new Random(0), new List<SimulatedDisk>());
        _disk.Before = (_, _) => crashes.AddRange(Enumerable.Range(0, 30).Select(_ => _disk.AfterPowerFailure(random)));

        Append(SegmentBytes - 200);

        Assert.Equal(((byte)'7', false), (_disk[Segments[^1]][7], Segments.Contains(spare)));
        foreach (var disk in crashes)
        {
            using var files = NodeFiles.Open(disk, "/data", Options);
            Assert.InRange(files.Load(Partition)().Tail.Sequence, _last - 1, _last);
        }
    }

    [Fact]
    public void Spares_are_limited_and_a_restart_deletes_them()
    {
        for (var i = 0; i < 6; i++)
            FillSegment();

        Checkpoint();

        Assert.Equal(3, Segments.Length);
        Assert.Equal(Segments[^1..], Recover().Disk.List("/data/store", LogSegment.Extension));
    }

    /// <remarks>The node's estimate of the memory that it needs is proportional to this total.</remarks>
    [Fact]
    public void Spares_are_not_counted_as_data_to_load()
    {
        for (var i = 0; i < 3; i++)
            FillSegment();
        Checkpoint();
        Assert.Equal(3, Segments.Length);
        var snapshot = Assert.Single(_disk.List("/data/store", SnapshotFile.Extension));
        var disk = _disk.AfterPowerFailure(new Random(0));
        var needed = disk.LengthOf(snapshot) + disk.LengthOf(Segments[^1]);
        var loading = new LoadProgress(MemoryBudget.OfProcess);

        using var files = NodeFiles.Open(disk, "/data", Options with { Loading = loading });

        Assert.Equal(needed, loading.TotalBytes);
    }

    [Fact]
    public void A_frame_that_exceeds_a_segment_gets_a_new_file_which_is_not_kept()
    {
        Cycle();
        Cycle();
        var spare = Segments[0];

        Append(2 * SegmentBytes);

        Assert.Contains(spare, Segments);
        Assert.Equal(At(1, _last), Recover().Recovered.Tail);
        Cycle();
        Assert.All(Segments, path => Assert.InRange(_disk[path].Length, 0, SegmentBytes + 4096));
    }

    [Fact]
    public void A_changed_byte_costs_the_last_frame_or_else_the_log()
    {
        StartRecycledSegment();
        var lastFrame = End();
        Append();
        var end = End();

        for (var at = FileFormat.MagicBytes; at < end + FrameHeader.Bytes; at++)
        {
            var (files, recovered, _) = Recover(bytes => bytes[at] ^= 0x20);

            Assert.Equal((at < lastFrame, at >= lastFrame), (files.Damage is not null, files.TailCut is not null));
            if (at >= lastFrame)
                Assert.Equal(At(1, at < end ? _last - 1 : _last), recovered.Tail);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_end_mark_that_a_lost_write_has_left_hides_no_later_frame(bool isInNextSegment)
    {
        StartRecycledSegment();
        var (path, end) = (Segments[^1], End());
        var mark = _disk[path].AsSpan(end, FrameHeader.Bytes).ToArray();
        Append();
        Append(isInNextSegment ? SegmentBytes : 8);

        var (files, _, _) = Recover(bytes => mark.CopyTo(bytes, end), path);

        Assert.NotNull(files.Damage);
    }

    [Fact]
    public void Stale_bytes_that_happen_to_match_a_checksum_are_not_a_later_frame()
    {
        StartRecycledSegment();
        var impossible = FrameHeader.For([1], 1L << 40, SumOf(_disk[Segments[^1]]));

        var (files, recovered, _) = Recover(bytes => MemoryMarshal.Write(bytes.AsSpan(SegmentBytes / 2), impossible));

        Assert.Equal((null, At(1, _last)), (files.Damage, recovered.Tail));
    }

    /// <summary>The header ends with its checksum.</summary>
    private static uint SumOf(byte[] segment) => BitConverter.ToUInt32(segment, 40);

    /// <summary>The offset after the newest segment's last frame.</summary>
    private int End()
    {
        var (bytes, at) = (_disk[Segments[^1]], 44);
        while (FrameHeader.Read(bytes.AsSpan(at), SumOf(bytes)) is { } frame)
            at += FrameHeader.Bytes + frame.Length;
        return at;
    }

    private void StartRecycledSegment()
    {
        Cycle();
        Cycle();
        FillSegment();
        Assert.Equal((byte)'7', _disk[Segments[^1]][7]);
    }

    private void Cycle()
    {
        FillSegment();
        Checkpoint();
    }

    /// <summary>Appends until a new segment has begun.</summary>
    private void FillSegment()
    {
        for (var newest = Segments.LastOrDefault(); Segments.LastOrDefault() == newest; )
            Append(500);
    }

    private void Append(int length = 8)
    {
        _files.Add(Partition, Entry(1, ++_last, length));
        _files.Commit();
    }

    private void Checkpoint()
    {
        var job = _files.Checkpoint(Partition, SnapshotAt(At(1, _last)), []);
        job.Write();
        job.Finish();
        _files.Commit();
        Array.ForEach(_files.TakeGarbage(), _disk.Delete);
    }

    /// <summary>Opens a copy of the disk, after changing a segment, by default the newest.</summary>
    private (NodeFiles Files, RecoveredReplica Recovered, SimulatedDisk Disk) Recover(
        Action<byte[]>? change = null,
        string? path = null
    )
    {
        var disk = _disk.AfterPowerFailure(new Random(0));
        var bytes = disk[path ??= Segments[^1]];
        change?.Invoke(bytes);
        disk[path] = bytes;
        using var files = NodeFiles.Open(disk, "/data", Options);
        return (files, files.Load(Partition)(), disk);
    }
}
