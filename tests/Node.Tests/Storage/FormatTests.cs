using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Failover.Core.Membership;
using Failover.Core.Views;
using Failover.Node.Heartbeats;
using Microsoft.Extensions.Time.Testing;
using static Failover.Node.Tests.Storage.StorageSamples;

namespace Failover.Node.Tests.Storage;

/// <summary>Files of a later release are refused by name and stay where they are.</summary>
public sealed class FormatTests : IDisposable
{
    private const string Partition = "/data/partition-0";
    private static readonly string Segment = LogSegment.PathIn(Partition, 1);
    private static readonly string Snapshot = PartitionFiles.Snapshot(Partition, 1);

    private static readonly ImmutableSortedDictionary<PartitionId, View> NoViews = ImmutableSortedDictionary<
        PartitionId,
        View
    >.Empty;

    private readonly TemporaryDirectory _directory = new();
    private readonly SimulatedDisk _disk = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_log_or_snapshot_in_a_later_format_names_the_release_that_reads_it(bool isSnapshot)
    {
        var data = Create();
        var path = isSnapshot ? Snapshot : Segment;
        _disk[path] = Later(_disk[path]);
        var files = _disk.List(Partition);

        var refused = Assert.Throws<UnknownFormatException>(() => PartitionFiles.Open(_disk, Partition, new()));

        Assert.Equal(
            $"read of {path} failed: it was written by another version of the program, in format 9: start release 0.9.1 or later",
            refused.Message
        );
        Assert.Equal(files, _disk.List(Partition));
        Assert.NotEqual(default, data);
    }

    [Fact]
    public void A_kind_of_record_that_nobody_knows_yet_is_no_damage()
    {
        var segment = new SegmentHeader(3, Create(), 1);
        byte[] record = [99, 1, 2, 3];
        var frame = FrameHeader.For(record, 1, segment.Sum);
        _disk[Segment] =
        [
            .. segment.Bytes,
            .. MemoryMarshal.AsBytes(new ReadOnlySpan<FrameHeader>(in frame)),
            .. record,
        ];

        var refused = Assert.Throws<UnknownFormatException>(() => PartitionFiles.Open(_disk, Partition, new()));

        Assert.Contains("with unknown record kind (99)", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_small_file_has_its_number_once_every_node_reads_it_and_keeps_it()
    {
        new DurableFile("/votes", _disk).Save([1, 2, 3]);
        Assert.Equal(7, _disk["/votes"].Length);

        new DurableFile("/votes", _disk) { Format = FileFormat.Shared }.Save([1, 2, 3]);
        Assert.StartsWith(
            "FOVRNOD60.3.0",
            System.Text.Encoding.ASCII.GetString(_disk["/votes"]),
            StringComparison.Ordinal
        );

        var file = new DurableFile("/votes", _disk);
        Assert.Equal([1, 2, 3], file.Load());
        file.Save([4]);
        Assert.Equal(FileFormat.Shared, Found("/votes"));

        var whole = _disk["/votes"];
        for (var at = 0; at < whole.Length; at++)
        {
            var changed = whole.ToArray();
            changed[at] ^= 1;
            foreach (var damaged in new[] { changed, whole[..at] })
            {
                _disk["/votes"] = damaged;
                Assert.Throws<CorruptFileException>(new DurableFile("/votes", _disk).Load);
            }
        }
    }

    [Fact]
    public void A_small_file_in_a_later_format_names_the_release_that_reads_it()
    {
        new DurableFile("/votes", _disk) { Format = FileFormat.Shared }.Save([1, 2, 3]);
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
    public void A_node_writes_what_the_former_release_reads_until_its_formation_has_left_that_behind()
    {
        var formation = new FormationState(new(Guid.NewGuid()), 1, [], NoViews, false, [], []);
        using (var opened = Open())
        {
            var memory = new VoterMemory(opened);
            memory.Save(AcceptorState.Initial with { State = formation });
            Assert.Equal([3, 3], Formats("node", "acceptor"));

            memory.Save(AcceptorState.Initial with { State = formation with { Level = Level.Named } });
            Assert.Equal([4, 4], Formats("node", "acceptor"));
        }

        using var again = Open();
        new VoterMemory(again).Save(formation.Formation);
        Assert.Equal([4, 4, 4], Formats("node", "acceptor", "formation"));
        Assert.Equal(formation.Formation, new VoterMemory(again).Formation);
        Assert.Equal(Level.Named, new VoterMemory(again).Votes.State!.Level);

        new VoterMemory(again).Save(AcceptorState.Initial with { State = formation with { Level = Level.Measured } });
        Assert.Equal([5, 5], Formats("node", "acceptor"));

        new VoterMemory(again).Save(AcceptorState.Initial with { State = formation with { Level = Level.Executed } });
        Assert.Equal([6, 6], Formats("node", "acceptor"));
    }

    [Fact]
    public void A_newer_incarnation_that_the_others_know_is_kept_when_the_format_changes()
    {
        var known = new Incarnation(new FakeTimeProvider().GetUtcNow().ToUnixTimeMilliseconds() + 1_000_000);
        using (var opened = Open())
        {
            opened.Outgrow(known);
            opened.Upgrade(4);
        }

        using var again = Open();
        Assert.True(again.Incarnation > known);
    }

    private NodeDirectory Open() => NodeDirectory.Open(_directory.Path, new NodeId("app1"), new FakeTimeProvider());

    private int[] Formats(params string[] names) =>
        [.. names.Select(name => Found(_directory[name], LocalDisk.Instance))];

    private int Found(string path, IDisk? disk = null)
    {
        var file = new DurableFile(path, disk ?? _disk);
        Assert.NotNull(file.Load());
        return file.Found;
    }

    private DataId Create()
    {
        var (files, recovered) = PartitionFiles.Open(_disk, Partition, new(SegmentBytes: 4 << 10));
        files.Log.Add(Entry(1, 1));
        files.Log.Commit();
        files.Dispose();
        return recovered.Data;
    }

    private static byte[] Later(byte[] file)
    {
        file[7] = (byte)'9';
        "0.9.1\0\0\0"u8.CopyTo(file.AsSpan(8));
        return file;
    }
}
