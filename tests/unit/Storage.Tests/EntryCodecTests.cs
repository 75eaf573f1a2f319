using Failover.Core.Replication;
using Failover.Core.Store;
using static Failover.Fixtures.StorageSamples;

namespace Failover.Storage.Tests;

public sealed class EntryCodecTests
{
    [Fact]
    public void Every_kind_of_record_is_read_as_it_was_written()
    {
        var session = new SessionStamp("client", 9, 8, At(3, 5));
        LogEntry[] entries =
        [
            new(At(1, 1), Command.Barrier.Instance),
            new(At(1, 2), new Command.Put("", "\"ü\""), session),
            new(
                At(1, 3),
                new Command.Put(new string('k', 1024), new string('v', 1 << 20), 0),
                session with
                {
                    Since = null,
                }
            ),
            new(At(2, 4), new Command.Delete("k"), session),
            new(At(2, 5), new Command.Delete("k", long.MaxValue)),
            new(At(long.MaxValue, 6), new Command.Update([new("a", "1"), new("b", "2")]), session),
            new(At(3, 6), new Command.Add("n", long.MinValue)),
            new(
                At(3, 7),
                new Command.Transaction([new("a", 0), new("b", long.MaxValue)], [new("a", "1"), new("b", null)])
            ),
        ];
        using var content = new MemoryStream();
        using var writer = new BinaryWriter(content);
        foreach (var entry in entries)
            writer.Write(entry.Record.Span);
        var records = content.ToArray();
        new LogMark(IsTruncation: true, 42).WriteTo(writer);
        new LogMark(IsTruncation: false, 7L << 40).WriteTo(writer);

        Assert.Equal(entries, EntryCodec.TakeAll(records));
        Assert.Equal(entries[1].Command, new Command.Put("", "\"ü\""));
        Assert.Equal(session, entries[1].Session);
        ReadOnlyMemory<byte> rest = content.ToArray();
        Assert.Null(LogMark.Take(ref rest));
        rest = rest[records.Length..];
        Assert.Equal(new LogMark(IsTruncation: true, 42), LogMark.Take(ref rest));
        Assert.Equal(new LogMark(IsTruncation: false, 7L << 40), LogMark.Take(ref rest));
        Assert.True(rest.IsEmpty);
    }

    [Theory]
    [InlineData(new byte[] { 9, 1 }, "unknown record kind (9)")]
    [InlineData(new byte[] { 1, 200, 1, 65 }, "truncated record")]
    public void Bytes_that_are_no_record_are_refused_with_the_reason(byte[] record, string why) =>
        Assert.Equal(why, Assert.Throws<InvalidDataException>(() => EntryCodec.TakeAll(record)).Message);
}
