using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Node.Sites;

namespace Failover.Node.Tests.Sites;

public sealed class LogStreamTests
{
    private static readonly LogStream.Frame Frame = new(
        9,
        [
            new LogEntry(new Position(new Epoch(1_000_001), 7), Command.Barrier.Instance),
            new LogEntry(
                new Position(new Epoch(1_000_001), 8),
                new Command.Put("color", "\"green\""),
                new SessionStamp("me", 1, 0, Position.Zero)
            ),
        ]
    );

    [Fact]
    public async Task Entries_arrive_as_they_were_sent()
    {
        var read = await LogStream.Read(new MemoryStream(LogStream.Encode(Frame)), CancellationToken.None);

        Assert.Equal(Frame.Commit, read.Commit);
        Assert.Equal(Frame.Entries.AsEnumerable(), read.Entries);
    }

    [Fact]
    public async Task A_damaged_frame_is_refused()
    {
        var bytes = LogStream.Encode(Frame);
        bytes[^3] ^= 1;

        await Assert.ThrowsAsync<InvalidDataException>(() =>
            LogStream.Read(new MemoryStream(bytes), CancellationToken.None)
        );
    }
}
