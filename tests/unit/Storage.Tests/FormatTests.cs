using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Time.Testing;
using static Failover.Fixtures.StorageSamples;

namespace Failover.Storage.Tests;

/// <summary>Files of a later release are refused by name and stay where they are.</summary>
public sealed class FormatTests : IDisposable
{
    private const string Store = "/data/store";
    private static readonly string Segment = LogSegment.PathIn(Store, 1);

    private readonly TemporaryDirectory _directory = new();
    private readonly SimulatedDisk _disk = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_log_or_snapshot_in_a_later_format_names_the_release_that_reads_it(bool isSnapshot)
    {
        Create();
        var path = isSnapshot ? _disk.List(Store, SnapshotFile.Extension).Single() : Segment;
        _disk[path] = Later(_disk[path]);
        var files = _disk.List(Store);

        var refused = Assert.Throws<UnknownFormatException>(() => NodeFiles.Open(_disk, "/data", new()));

        Assert.Equal(
            $"read of {path} failed: it was written by another version of the program, in format 9: start release 0.9.1 or later",
            refused.Message
        );
        Assert.Equal(files, _disk.List(Store));
    }

    [Fact]
    public void A_kind_of_record_that_nobody_knows_yet_is_no_damage()
    {
        var section = new SectionHeader(Create().Value, 4);
        var segment = new SegmentHeader(FileFormat.Shared, Catalog.Load(_disk, Store)!.Log, 1);
        byte[] record = [.. MemoryMarshal.AsBytes(new ReadOnlySpan<SectionHeader>(in section)), 99, 1, 2, 3];
        var frame = FrameHeader.For(record, 1, segment.Sum);
        _disk[Segment] =
        [
            .. segment.Bytes,
            .. MemoryMarshal.AsBytes(new ReadOnlySpan<FrameHeader>(in frame)),
            .. record,
        ];

        var refused = Assert.Throws<UnknownFormatException>(() => NodeFiles.Open(_disk, "/data", new()));

        Assert.Contains("with unknown record kind (99)", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_small_file_is_never_downgraded()
    {
        new DurableFile("/votes", _disk) { Format = FileFormat.Level5 }.Save([1, 2, 3]);
        Assert.StartsWith(
            "FOVRNOD80.5.0",
            System.Text.Encoding.ASCII.GetString(_disk["/votes"]),
            StringComparison.Ordinal
        );

        var file = new DurableFile("/votes", _disk);
        Assert.Equal([1, 2, 3], file.Load());
        file.Save([4]);

        Assert.Equal(FileFormat.Level5, Found("/votes"));
    }

    [Fact]
    public void A_small_file_in_a_later_format_names_the_release_that_reads_it()
    {
        new DurableFile("/votes", _disk).Save([1, 2, 3]);
        var later = Later(_disk["/votes"]);
        const int sum = 16;
        BinaryPrimitives.WriteUInt32LittleEndian(
            later.AsSpan(sum),
            Checksum.Of([.. later.AsSpan(0, sum), .. later.AsSpan(sum + 4)])
        );
        _disk["/votes"] = later;

        var refused = Assert.Throws<UnknownFormatException>(new DurableFile("/votes", _disk).Load);

        Assert.Contains("in format 9: start release 0.9.1 or later", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_newer_incarnation_that_the_others_know_is_kept_when_the_format_changes()
    {
        var known = new Incarnation(new FakeTimeProvider().GetUtcNow().ToUnixTimeMilliseconds() + 1_000_000);
        using (var opened = Open())
        {
            opened.Outgrow(known);
            opened.Upgrade(FileFormat.Level5);
        }

        using var again = Open();
        Assert.True(again.Incarnation > known);
    }

    private NodeDirectory Open() => NodeDirectory.Open(_directory.Path, new NodeId("app1"), new FakeTimeProvider());

    private int Found(string path)
    {
        var file = new DurableFile(path, _disk);
        Assert.NotNull(file.Load());
        return file.Found;
    }

    private DataId Create()
    {
        var partition = new PartitionId(0);
        using var files = NodeFiles.Open(_disk, "/data", new(SegmentBytes: 4 << 10));
        var data = files.Load(partition)().Data;
        var job = files.Install(partition, SnapshotAt(At(1, 1)));
        job.Write();
        job.Finish();
        files.Add(partition, Entry(1, 2));
        files.Commit();
        return data;
    }

    private static byte[] Later(byte[] file)
    {
        file[7] = (byte)'9';
        "0.9.1\0\0\0"u8.CopyTo(file.AsSpan(8));
        return file;
    }
}
