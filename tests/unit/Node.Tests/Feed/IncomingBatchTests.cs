using Failover.Core.Store;
using Failover.Node.Feed;

namespace Failover.Node.Tests.Feed;

public sealed class IncomingBatchTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory();

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void Small_and_large_changes_arrive_whole_and_leave_no_file()
    {
        using var batch = new IncomingBatch(_directory.FullName);
        foreach (var fields in (int[])[3, 20_000, 3, 9_000, 20_000])
        {
            Bytes[] arguments = [.. Enumerable.Range(0, 2 * fields).Select(i => new Bytes($"{i:d20}"))];
            var value = DataType.Hash.Edit(default, Core.Store.Hashes.HashType.Set, arguments);
            var sent = new FeedEvent.Change("key", value, Version: fields) { Marks = [new(2, default)] };

            foreach (var piece in WatchCodec.InPieces(sent, value))
                batch.Add(piece.Span);

            var received = Assert.IsType<FeedEvent.Change>(Assert.Single(WatchCodec.DecodeEvents(batch.Take())));
            Assert.Equal((sent.Key, sent.Version, sent.Marks[0]), (received.Key, received.Version, received.Marks[0]));
            Assert.Equal(value.ToJson(), received.Value?.ToJson());
            Assert.Empty(_directory.GetFiles());
        }
    }

    [Fact]
    public void A_large_batch_cannot_be_read_after_the_next_one_has_begun()
    {
        using var batch = new IncomingBatch(_directory.FullName);
        batch.Add(new byte[1 << 20]);
        var taken = batch.Take();

        batch.Add([1]);

        Assert.Throws<ObjectDisposedException>(() => taken.Span.Length);
    }

    [Fact]
    public void Without_its_directory_only_a_large_batch_is_refused()
    {
        using var batch = new IncomingBatch(Path.Combine(_directory.FullName, "missing"));

        batch.Add("small"u8);

        Assert.Equal(new Bytes("small"), batch.Take());
        Assert.ThrowsAny<IOException>(() => batch.Add(new byte[1 << 20]));
    }

    [Fact]
    public void A_large_batch_stops_growing_when_the_disk_is_full()
    {
        var link = Path.Combine(_directory.FullName, "link");
        Directory.CreateSymbolicLink(link, _directory.FullName);
        using var batch = new IncomingBatch(link);
        batch.Add(new byte[1 << 20]);

        // The file stays open, and /proc reports no free space.
        Directory.Delete(link);
        Directory.CreateSymbolicLink(link, "/proc");

        Assert.EndsWith(
            "nearly full",
            Assert.Throws<IOException>(() => batch.Add([1])).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    [System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
    public void A_directory_without_write_permission_fails_like_any_other_storage_error()
    {
        const int Nobody = 65534;
        using var batch = new IncomingBatch(_directory.FullName);
        batch.Add("small"u8);
        _directory.UnixFileMode = UnixFileMode.UserRead | UnixFileMode.UserExecute;

        // Permissions do not apply to root, so this thread accesses files as another user.
        int? previous = Environment.IsPrivilegedProcess ? SetFileSystemUser(Nobody) : null;
        var failure = Record.Exception(() => batch.Add(new byte[1 << 20]));
        if (previous is { } user)
            _ = SetFileSystemUser(user);

        Assert.Contains("denied", Assert.IsType<IOException>(failure).Message, StringComparison.Ordinal);
    }

    [System.Runtime.InteropServices.DllImport("libc", EntryPoint = "setfsuid")]
    private static extern int SetFileSystemUser(int user);
}
