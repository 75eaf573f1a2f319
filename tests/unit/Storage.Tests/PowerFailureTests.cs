using static Failover.Fixtures.StorageSamples;

namespace Failover.Storage.Tests;

/// <summary>
/// Seeded lives of a node with three replicas: appends, truncations, checkpoints, installed snapshots and deletions, with the
/// power failing at any disk operation. <c>new Life(seed, …).Live()</c> replays a failure.
/// </summary>
public sealed class PowerFailureTests
{
    [Fact]
    public void Committed_entries_survive_a_power_failure_at_any_operation() => Run(seeds: 150, syncsFail: false);

    [Fact]
    public void What_a_restart_finds_after_a_failed_sync_of_any_file_survives_a_power_failure() =>
        Run(seeds: 50, syncsFail: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Committed_entries_survive_in_recycled_segments(bool syncsFail) =>
        Assert.InRange(Run(seeds: 60, syncsFail, recycles: true), 60, int.MaxValue);

    /// <returns>How many restarts found a recycled segment at the end of the log.</returns>
    private static int Run(int seeds, bool syncsFail, bool recycles = false)
    {
        var recycled = 0;
        for (var seed = 0; seed < seeds; seed++)
        {
            try
            {
                var life = new Life(seed, syncsFail, recycles);
                life.Live();
                recycled += life.RecycledTails;
            }
            catch (Exception e)
            {
                throw new InvalidOperationException($"Seed {seed}: {e.Message}", e);
            }
        }

        return recycled;
    }

    private sealed class Replica(int partition)
    {
        public PartitionId Partition { get; } = new(partition);

        /// <summary>The committed state, and each one since. Recovery must find one of them.</summary>
        public List<ReplicaModel> States { get; } = [ReplicaModel.None];

        public ReplicaModel Latest => States[^1];

        public HashSet<DataId> Ids { get; } = [];

        public long Floor { get; set; }

        public SnapshotJob? Checkpoint { get; set; }

        public bool IsWritten { get; set; }

        public void Settle(ReplicaModel state)
        {
            States.Clear();
            States.Add(state);
        }
    }

    private sealed class Life(int seed, bool syncsFail, bool recycles)
    {
        private readonly Random _random = new(seed);
        private readonly StorageOptions _options = new(SegmentBytes: recycles ? 6 << 10 : 16 << 10);
        private readonly Replica[] _replicas = [new(0), new(1), new(2)];
        private SimulatedDisk _disk = new();
        private NodeFiles _files = null!;
        private long _epoch = 1;

        public int RecycledTails { get; private set; }

        public void Live()
        {
            // A process recycles only segments that it has filled itself, which takes longer.
            var stretch = recycles ? 4 : 1;
            for (var life = 0; life < 12; life++)
            {
                _disk.PowerFailsAfter = _random.Next(3) == 0 ? _random.Next(30) : _random.Next(250 * stretch);
                _disk.FailsSync = _ => syncsFail && _random.Next(25 * stretch) == 0 ? _random : null;
                try
                {
                    Open();
                    while (true)
                        Step(_replicas[_random.Next(_replicas.Length)]);
                }
                catch (PowerFailureException)
                {
                    // Now and then only the process dies: what it finds again is real, though not all of it is synced yet.
                    if (_random.Next(3) != 0)
                        _disk = _disk.AfterPowerFailure(_random);
                    _epoch++;
                }
                catch (IOException e) when (e.GetBaseException() is SyncFailureException)
                {
                    // The process exits, and the page cache stays.
                    _epoch++;
                }
            }
            (_disk.PowerFailsAfter, _disk.FailsSync) = (null, null);
            Open();
        }

        private void Open()
        {
            if (_disk.List("/data/store", LogSegment.Extension) is [.., var last] && _disk[last][7] == '7')
                RecycledTails++;
            _files = NodeFiles.Open(_disk, "/data", _options);
            Assert.Null(_files.Damage);
            Array.ForEach(_replicas, Load);
        }

        private void Load(Replica replica)
        {
            var recovered = _files.Load(replica.Partition)();
            Assert.Empty(recovered.Problems);
            var found = replica.States.Find(s => s.Matches(recovered))
                ?? throw new InvalidOperationException(
                    $"partition {replica.Partition} has {recovered.Snapshot.At} to {recovered.Tail}, expected {string.Join(" or ", replica.States.Select(s => s.Tail))}"
                );
            Assert.True(replica.Ids.Add(recovered.Data) || found.Id is not null, "a deleted replica's id came back");
            replica.Settle(found with { Id = recovered.Data });
            (replica.Floor, replica.Checkpoint) = (recovered.Snapshot.At.Sequence, null);
        }

        private void Step(Replica replica)
        {
            switch (_random.Next(24))
            {
                case 0 or 1 when replica.Latest.Tail.Sequence > replica.Floor:
                    var sequence = _random.NextInt64(replica.Floor, replica.Latest.Tail.Sequence);
                    replica.States.Add(replica.Latest.Truncated(sequence));
                    _files.Add(replica.Partition, new LogMark(IsTruncation: true, sequence));
                    _epoch++;
                    break;
                case 2 or 3 or 4 or 5 or 6 or 7:
                    AdvanceCheckpoint(replica);
                    break;
                case 8:
                    Install(replica);
                    break;
                case 9 when _random.Next(2) == 0:
                    Commit();
                    replica.States.Add(ReplicaModel.None);
                    _files.Delete(replica.Partition);
                    Commit();
                    Load(replica);
                    break;
                case 10:
                    Commit();
                    Load(replica);
                    break;
                case 11:
                    Array.ForEach(_files.TakeGarbage(), _disk.Delete);
                    break;
                case 12 or 13 or 14 or 15:
                    Commit();
                    break;
                default:
                    for (var count = _random.Next(1, 4); count > 0; count--)
                        Add(replica);
                    break;
            }
        }

        /// <summary>Other operations come between a checkpoint's start, its write and its end.</summary>
        private void AdvanceCheckpoint(Replica replica)
        {
            if (replica.Checkpoint is not { } job)
            {
                Commit();
                var at = replica.Latest.At(_random.NextInt64(replica.Floor, replica.Latest.Tail.Sequence + 1));
                if (at == Position.Zero)
                    return;
                replica.Checkpoint = _files.Checkpoint(
                    replica.Partition,
                    SnapshotAt(at),
                    replica.Latest.After(at.Sequence)
                );
                (replica.Floor, replica.IsWritten) = (at.Sequence, false);
            }
            else if (replica.IsWritten)
            {
                Commit();
                job.Finish();
                replica.Checkpoint = null;
            }
            else
            {
                try
                {
                    job.Write();
                    replica.IsWritten = true;
                }
                catch (OperationCanceledException)
                {
                    replica.Checkpoint = null;
                }
            }
        }

        private void Install(Replica replica)
        {
            Commit();
            // Ahead of the log, or behind its end as after a diverged term.
            var at = At(++_epoch, Math.Max(1, replica.Latest.Tail.Sequence + _random.Next(-5, 6)));
            var job = _files.Install(replica.Partition, SnapshotAt(at));
            Add(_replicas.First(other => other != replica));
            Commit();
            replica.States.Add(replica.Latest with { Base = at, Entries = [] });
            job.Write();
            Assert.True(job.Finish());
            replica.Floor = at.Sequence;
        }

        private void Add(Replica replica)
        {
            var length = _random.Next(20) == 0 ? _random.Next(20_000) : _random.Next(600);
            var entry = Entry(_epoch, replica.Latest.Tail.Sequence + 1, length);
            replica.States.Add(replica.Latest with { Entries = replica.Latest.Entries.Add(entry) });
            _files.Add(replica.Partition, entry);
        }

        private void Commit()
        {
            _files.Commit();
            foreach (var replica in _replicas)
                replica.Settle(replica.Latest);
        }
    }
}
