using Failover.Core.Memory;
using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Redis.Blocking;
using Failover.Redis.Commands;
using Failover.Redis.Execution;
using Failover.Redis.Server;

namespace Failover.Fixtures;

/// <summary>Partitions that execute like primaries and commit at once. Their clock stands still.</summary>
internal sealed class FakePrimaries(int count, RedisLimits limits, PubSub pubSub)
{
    private readonly Lock _gate = new();
    private readonly Partition[] _partitions = [.. Enumerable.Range(0, count).Select(_ => new Partition(pubSub))];
    private readonly long _unixOffset =
        (DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - 1) * TimeSpan.TicksPerMillisecond;

    private Capacity _capacity = Capacity.Unlimited;

    private sealed class Partition : IChangeSink
    {
        private readonly PubSub _pubSub;

        public Partition(PubSub pubSub) => (_pubSub, Map.Changes) = (pubSub, this);

        public ReplicatedMap Map { get; } = new(new Core.Tests.CheckedPool { MovesPages = true });
        public WaitQueues Waiting { get; } = new(() => Instant.Zero);
        public SlowLog SlowLog { get; } = new();

        public void Changed(ChangeKind kind, in Item item) => Waiting.Changed(item.Key);

        public void Notified(Bytes key, Bytes name) =>
            _pubSub.KeyspaceEvents.Notify(0, 0, key, name, Map.Entries.Settings.Events, true);

        public void Applied(Position entry) => Waiting.Committed();

        public void Reset(Position at) => throw new NotSupportedException();
    }

    public int Count => count;
    private long Size => _partitions.Sum(partition => partition.Map.Size);

    /// <summary>From now on the data may grow by so much, and by the reserve for consumers.</summary>
    public void LimitGrowth(long bytes, long reserve = 4096) => _capacity = new(0, Size + bytes, reserve);

    /// <summary>Requests execute as if their clients had disconnected.</summary>
    public bool AreClientsGone { get; set; }

    /// <summary>The entries of all partitions, in commit order.</summary>
    public List<LogEntry> Log { get; } = [];

    public StoredValue? Find(Bytes key)
    {
        lock (_gate)
            return _partitions[HashSlot.PartitionOf(key, count).Value].Map.Find(key);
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

    public void Poll(PartitionId partition, Command.Execute poll, Action<Bytes> reply)
    {
        lock (_gate)
        {
            var state = _partitions[partition.Value];
            state.Waiting.Handle(poll, reply);
            state.Waiting.Serve(state.Map.Entries);
        }
    }

    public void SubmitInTurn(PartitionId partition, Ticket ticket, Action submit)
    {
        lock (_gate)
        {
            var state = _partitions[partition.Value];
            state.Waiting.SubmitInTurn(ticket, submit);
            state.Waiting.Serve(state.Map.Entries);
        }
    }

    public CommandResult Run(PartitionId partition, Command command)
    {
        lock (_gate)
        {
            var state = _partitions[partition.Value];
            var (map, batch) = (state.Map, new Batch());
            batch.Open(map.Entries, TimeSpan.TicksPerMillisecond, new Position(new Epoch(1), Log.Count + 1), 0);
            (batch.Keys.UnixOffset, batch.Keys.Capacity, batch.Keys.IsAbandoned) = (
                _unixOffset,
                _capacity.After(Size),
                AreClientsGone
            );
            var outcome = batch.Run(command, null, Executor(partition, isDetached: false))
                ?? batch.Run(command, null, Executor(partition, isDetached: true));
            foreach (var entry in batch.Entries)
            {
                map.Apply(entry.Command, entry.Sequence);
                state.Applied(entry.Position);
            }

            state.Waiting.Serve(map.Entries);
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
            Subscribers = pubSub.Count,
            Waiting = isDetached ? null : _partitions[partition.Value].Waiting,
            SlowLog = _partitions[partition.Value].SlowLog,
        };
        executor.BeginTurn();
        return executor;
    }
}
