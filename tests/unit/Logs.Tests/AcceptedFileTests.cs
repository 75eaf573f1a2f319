using System.Threading.Channels;
using Failover.Logs.Sources;

namespace Failover.Logs.Tests;

public sealed class AcceptedFileTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly TemporaryDirectory _directory = new();

    [Fact]
    public async Task Writes_do_not_wait_for_a_sync_and_those_during_one_share_the_next()
    {
        var synced = Channel.CreateUnbounded<Accepted>();
        using var disk = new ManualResetEventSlim();
        await using (var file = new AcceptedFile(_directory.Path, (_, _) =>
            {
                synced.Writer.TryWrite(AcceptedFile.Read(_directory.Path));
                Assert.True(disk.Wait(Timeout));
            }))
        {
            file.Write(new(1, 10));
            Assert.Equal(new(1, 10), await synced.Reader.ReadAsync().AsTask().WaitAsync(Timeout));

            file.Write(new(2, 20));
            file.Write(new(3, 30));
            disk.Set();

            Assert.Equal(new(3, 30), await synced.Reader.ReadAsync().AsTask().WaitAsync(Timeout));
        }

        Assert.False(synced.Reader.TryRead(out _));
    }

    public void Dispose() => _directory.Dispose();
}
