using System.Collections.Concurrent;

namespace Failover.Fixtures;

/// <summary>The store with its thread. Tests wait for what it reports, and hold its disk where an order matters.</summary>
public abstract class ReplicaStoreStories : IDisposable
{
    private protected static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _held = new(0);
    private readonly SemaphoreSlim _released = new(0);

    private protected readonly SimulatedDisk Disk = new();

    /// <summary>The positions that the store called synced, and its failures.</summary>
    private protected readonly BlockingCollection<Position> Reports = [];
    private protected readonly BlockingCollection<StorageException> Failures = [];

    private protected StorageOptions Options { get; set; } = new(SegmentBytes: 64 << 10);

    private protected NodeStoreCallbacks Callbacks { get; set; } = new();

    private protected NodeStore Node { get; private set; } = null!;

    private protected ReplicaStore Store { get; private set; } = null!;

    public void Dispose()
    {
        Release(1_000);
        Node.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected RecoveredReplica Open()
    {
        var callbacks = new StorageCallbacks { Persisted = Reports.Add, Failed = Failures.Add };
        Node = NodeStore.Open("/data", Options, Callbacks, Disk);
        (Store, var recovered) = Node.Open(new PartitionId(0), callbacks);
        return recovered;
    }

    private protected RecoveredReplica Reopen()
    {
        Disk.Before = null;
        Node.Dispose();
        return Open();
    }

    private protected Position Persisted() =>
        Reports.TryTake(out var position, Timeout) ? position : throw new TimeoutException("nothing was persisted");

    private protected void PersistedUntil(Position position)
    {
        while (Persisted() != position) { }
    }

    /// <summary>Each operation of that kind on such a file waits to be released.</summary>
    private protected void Hold(string operation, string file) =>
        Disk.Before = (o, path) =>
        {
            // Creating a segment is not part of any story.
            if (
                o != operation
                || !path.Contains(file, StringComparison.Ordinal)
                || path.EndsWith(".segment.tmp", StringComparison.Ordinal)
            )
                return;
            _held.Release();
            _released.Wait();
        };

    private protected void IsHeld() => Assert.True(_held.Wait(Timeout));

    private protected void Release(int operations = 1) => _released.Release(operations);

    private protected void FailAt(string operation, string file, string reason) =>
        Disk.Before = (o, path) =>
        {
            if (o == operation && path.Contains(file, StringComparison.Ordinal))
                throw new IOException(reason);
        };
}
