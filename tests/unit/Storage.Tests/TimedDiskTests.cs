using Failover.Storage.Disk;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Storage.Tests;

public sealed class TimedDiskTests
{
    private static readonly TimeSpan Sync = TimeSpan.FromMilliseconds(500);

    private readonly FakeTimeProvider _time = new();
    private readonly TimedDisk _disk;
    private TimeSpan _maxSilence;

    public TimedDiskTests() => _disk = new TimedDisk(new SimulatedDisk { Before = Delay }, _time);

    [Fact]
    public void A_commit_with_many_slow_syncs_does_not_look_hung()
    {
        _disk.BeginCommit();
        for (var i = 0; i < 3; i++)
            _disk.WriteAtomically("/data/file", [1]);
        _disk.EndCommit();

        Assert.Equal((Sync, Sync, TimeSpan.Zero), (_maxSilence, _disk.LastSyncTime, _disk.SilentFor));
    }

    [Fact]
    public void A_measurement_expires()
    {
        _disk.BeginCommit();
        _disk.SyncDirectory("/data");
        _disk.EndCommit();

        _time.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(TimeSpan.Zero, _disk.LastSyncTime);
    }

    [Fact]
    public void A_sync_on_another_thread_does_not_hide_a_hung_commit()
    {
        _disk.BeginCommit();

        var snapshot = new Thread(() => _disk.SyncDirectory("/data"));
        snapshot.Start();
        snapshot.Join();

        Assert.Equal((Sync, TimeSpan.Zero), (_disk.SilentFor, _disk.LastSyncTime));
    }

    private void Delay(string operation, string path)
    {
        if (operation is "fsync" or "fdatasync")
            _time.Advance(Sync);
        _maxSilence = _maxSilence.AtLeast(_disk.SilentFor);
    }
}
