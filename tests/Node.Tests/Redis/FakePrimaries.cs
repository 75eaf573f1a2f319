using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Redis.Commands;
using Failover.Redis.Execution;

namespace Failover.Node.Tests.Redis;

/// <summary>Partitions that execute like primaries and commit at once. Their clock stands still.</summary>
internal sealed class FakePrimaries(int count, RedisLimits limits, Func<Bytes, int> subscribers)
{
    private readonly Lock _gate = new();
    private readonly ReplicatedMap[] _maps = [.. Enumerable.Range(0, count).Select(_ => new ReplicatedMap())];
    private readonly long _unixOffset =
        (DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - 1) * TimeSpan.TicksPerMillisecond;

    public int Count => count;
    public bool IsFull { get; set; }

    /// <summary>The entries of all partitions, in commit order.</summary>
    public List<LogEntry> Log { get; } = [];

    public StoredValue? Find(Bytes key)
    {
        lock (_gate)
            return _maps[HashSlot.PartitionOf(key, count).Value].Find(key);
    }

    /// <returns>Null if its keys are in several partitions.</returns>
    public CommandResult? Write(Command command)
    {
        var keys = command is Command.Transaction t
            ? t.Changes.Select(c => c.Key).Concat(t.Expected.Select(e => e.Key))
            : [((Command.Put)command).Key];
        return keys.Select(key => HashSlot.PartitionOf(key, count)).Distinct().ToArray() is [var one]
            ? Run(one, command)
            : null;
    }

    public CommandResult Run(PartitionId partition, Command command)
    {
        lock (_gate)
        {
            var (map, batch) = (_maps[partition.Value], new Batch());
            batch.Open(map.Entries, TimeSpan.TicksPerMillisecond, new Position(new Epoch(1), Log.Count + 1), 0);
            (batch.Keys.UnixOffset, batch.Keys.IsFull) = (_unixOffset, IsFull);
            var outcome =
                batch.Run(command, null, Executor(partition, isDetached: false))
                ?? batch.Run(command, null, Executor(partition, isDetached: true));
            foreach (var entry in batch.Entries)
                map.Apply(entry.Command, entry.Sequence);
            Log.AddRange(batch.Entries);
            return Assert.IsType<RequestOutcome.Written>(outcome).Result;
        }
    }

    private RedisExecutor Executor(PartitionId partition, bool isDetached)
    {
        var executor = new RedisExecutor(limits)
        {
            Partition = partition.Value,
            Partitions = count,
            IsDetached = isDetached,
            Subscribers = subscribers,
        };
        executor.BeginTurn();
        return executor;
    }
}
