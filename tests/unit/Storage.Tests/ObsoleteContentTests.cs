using Microsoft.Extensions.Time.Testing;
using static Failover.Fixtures.StorageSamples;

namespace Failover.Storage.Tests;

/// <summary>Values that a snapshot has superseded leave the disk. The tests search all files for a marker.</summary>
public sealed class ObsoleteContentTests : IDisposable
{
    /// <summary>Zeroing one takes three steps.</summary>
    private const int SegmentBytes = 640 << 10;
    private const int EntryBytes = 50 << 10;
    private const string Marker = "secret";

    private static readonly PartitionId Partition = new(0);

    /// <summary>Large timestamps would be rounded.</summary>
    private readonly FakeTimeProvider _time = new(DateTimeOffset.MinValue);
    private readonly SimulatedDisk _disk = new();
    private readonly NodeFiles _files;
    private long _last;

    public ObsoleteContentTests()
    {
        _files = NodeFiles.Open(_disk, "/data", Options);
        _files.Load(Partition)();
    }

    private StorageOptions Options => new(SegmentBytes, LogBytes: 4 * SegmentBytes) { Time = _time };

    private string Active => _disk.List("/data/store", LogSegment.Extension)[^1];

    public void Dispose() => _files.Dispose();

    [Fact]
    public void Spares_and_the_rest_of_a_reused_segment_are_kept_for_a_minute_and_then_erased()
    {
        ReuseSegment(spares: 2);
        Erase(after: SegmentedLog.KeepObsolete - TimeSpan.FromSeconds(1));
        Assert.Equal(2, Marked(_disk).Length);

        EraseWhileWriting();

        Assert.Empty(Marked(_disk));
        AssertRecovers(_disk.AfterPowerFailure(new Random(0)), _last);
    }

    [Fact]
    public void The_end_of_a_reused_segment_that_no_frame_fitted_into_is_erased()
    {
        ReuseSegment();

        Append(SegmentBytes - 200);

        Assert.Empty(Marked(_disk));
    }

    [Fact]
    public void An_idle_log_drops_its_last_segment_after_a_snapshot_and_continues()
    {
        Append(isMarked: true);
        Checkpoint();

        Erase(after: SegmentedLog.KeepObsolete);

        Assert.Equal((0, false), (Marked(_disk).Length, _files.HasObsolete));
        Append();
        AssertRecovers(_disk.AfterPowerFailure(new Random(0)), _last);
    }

    [Fact]
    public void A_restart_does_not_forget_that_the_last_segment_is_superseded()
    {
        Append(isMarked: true);
        Checkpoint();
        var disk = _disk.AfterPowerFailure(new Random(0));
        using var files = NodeFiles.Open(disk, "/data", Options);

        _time.Advance(SegmentedLog.KeepObsolete);
        files.EraseObsolete();
        Array.ForEach(files.TakeGarbage(), disk.Delete);

        Assert.Empty(Marked(disk));
    }

    [Fact]
    public void A_restart_cuts_stale_content_off_every_segment()
    {
        ReuseSegment();
        var (reused, stale) = (Active, _disk[Active]);
        Append(SegmentBytes - 200);
        var disk = _disk.AfterPowerFailure(new Random(0));
        disk[reused] = stale;

        AssertRecovers(disk, _last);

        Assert.Empty(Marked(disk));
        AssertRecovers(disk.AfterPowerFailure(new Random(0)), _last);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(FrameHeader.Bytes)]
    public void The_copy_of_a_torn_frame_has_no_stale_content(int damagedAt)
    {
        ReuseSegment();
        var before = _disk[Active];
        Append();
        var disk = _disk.AfterPowerFailure(new Random(0));
        var bytes = disk[Active];
        bytes[bytes.AsSpan().CommonPrefixLength(before) + damagedAt] ^= 1;
        disk[Active] = bytes;

        AssertRecovers(disk, _last - 1);

        Assert.InRange(disk[Active + ".torn"].Length, EntryBytes, EntryBytes + 200);
        Assert.Empty(Marked(disk));
    }

    [Fact]
    public void A_power_failure_at_any_step_of_erasing_loses_nothing()
    {
        ReuseSegment(spares: 3);
        var random = new Random(0);
        _disk.Before = (_, _) =>
        {
            for (var i = 0; i < 3; i++)
                AssertRecovers(_disk.AfterPowerFailure(random), _last);
        };

        Append(SegmentBytes - 200);
        Append();
        EraseWhileWriting();
        Checkpoint();
        Erase(after: SegmentedLog.KeepObsolete);
        Append();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_store_erases_by_itself_when_it_is_idle_or_closes(bool closes)
    {
        var disk = new SimulatedDisk();
        using var node = NodeStore.Open("/data", Options, new NodeStoreCallbacks(), disk);
        var (store, _) = node.Open(Partition, new StorageCallbacks { Persisted = _ => { }, Failed = _ => { } });
        store.Append([EntryOf(1, EntryBytes, isMarked: true)]);
        Assert.True(await store.Checkpoint(SnapshotAt(At(1, 1))));
        var segment = Assert.Single(Marked(disk));
        var deleting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        disk.Before = (_, path) =>
        {
            if (path == segment)
                deleting.TrySetResult();
        };

        if (!closes)
        {
            _time.Advance(SegmentedLog.KeepObsolete);
            await deleting.Task.WaitAsync(TimeSpan.FromSeconds(30));
        }
        node.Dispose();

        Assert.Empty(Marked(disk));
    }

    private static string[] Marked(SimulatedDisk disk) =>
        [.. disk.Files.Where(path => disk[path].AsSpan().IndexOf("secret"u8) >= 0)];

    private static LogEntry EntryOf(long sequence, int length, bool isMarked) =>
        Executed(
            At(1, sequence),
            Set("key", string.Concat(Enumerable.Repeat(isMarked ? Marker : "public", length / Marker.Length + 1)))
        );

    /// <param name="acknowledged">The entry that was being written may have survived too.</param>
    private void AssertRecovers(SimulatedDisk disk, long acknowledged)
    {
        using var files = NodeFiles.Open(disk, "/data", Options);
        Assert.Null(files.Damage);
        Assert.InRange(files.Load(Partition)().Tail.Sequence, acknowledged, _last + 1);
    }

    /// <summary>Leaves the marker only in the active segment's stale content, and in the other spares.</summary>
    private void ReuseSegment(int spares = 1)
    {
        for (var i = 0; i < spares; i++)
            Append(SegmentBytes - 200, isMarked: true);
        Append(SegmentBytes - 200);
        Checkpoint();
        Append();
        Assert.Contains(Active, Marked(_disk));
    }

    private void EraseWhileWriting()
    {
        _time.Advance(SegmentedLog.KeepObsolete);
        for (var i = 0; i < 3; i++)
        {
            Erase(after: SegmentedLog.EraseEvery);
            Append(100);
        }
        Assert.False(_files.HasObsolete);
    }

    private void Erase(TimeSpan after)
    {
        _time.Advance(after);
        _files.EraseObsolete();
        Array.ForEach(_files.TakeGarbage(), _disk.Delete);
    }

    private void Append(int length = EntryBytes, bool isMarked = false)
    {
        _files.Add(Partition, EntryOf(_last + 1, length, isMarked));
        _files.Commit();
        _last++;
    }

    private void Checkpoint()
    {
        var job = _files.Checkpoint(Partition, SnapshotAt(At(1, _last)), []);
        job.Write();
        job.Finish();
        _files.Commit();
        Array.ForEach(_files.TakeGarbage(), _disk.Delete);
    }
}
