using Failover.Core.Voting;
using Failover.Simulation.Checks;
using Failover.Simulation.Execution;

namespace Failover.Simulation.Nodes;

/// <summary>The host of one replica, its disk and its clients' requests.</summary>
internal sealed class ReplicaHost : IReplicaHost
{
    private const int CheckpointEvery = 20;

    private readonly World _world;
    private readonly Process _process;
    private readonly Machine _machine;
    private readonly SimulatedLog _log;
    private readonly Alarm _alarm;
    private readonly ReplicaDriver _driver;

    /// <summary>Inputs that came while the replica hung.</summary>
    private readonly Queue<ReplicaInput> _held = new();
    private readonly Dictionary<RequestToken, PendingRequest> _requests = [];
    private readonly ExecutionCheck _executions;
    private readonly MemoryPressure _pressure;
    private readonly List<LogEntry> _appended = [];
    private bool _hangs;
    private Instant _syncingSince;
    private (TimeSpan Took, Instant EndedAt) _lastSync;
    private long _lastToken;

    /// <summary>The number of copies in the newest state that the replica was given.</summary>
    private int _copies;
    private long _copiesVersion;

    /// <summary>The end of the log after the previous step.</summary>
    private long _logged;

    public ReplicaHost(World world, Process process, PartitionId id, SimulatedLog log)
    {
        (_world, _process, _machine, _log, Id) = (world, process, process.Machine, log, id);
        _alarm = new Alarm(world, _machine, () => Tell(ReplicaInput.DeadlineReached.Instance));
        _executions = new ExecutionCheck(world, _requests);
        _pressure = new MemoryPressure(world, process.Settings.Durable);
        Self = new ReplicaId(_machine.Name, log.Data);
        var replay = log.Replay(world.Scenario.SessionCapacity);
        var replica = new Replica(
            new ReplicaOptions
            {
                Self = Self,
                Partition = id,
                Run = new Incarnation(_machine.Run),
                Durable = process.Settings.Durable,
                ReplicaTimeout = process.Settings.ReplicaTimeout,
                RetainedEntries = world.Scenario.RetainedEntries,
                // Then the log is also cut by size, and while the replica is idle.
                RetainedBytes = world.Scenario.RetainedEntries == 16 ? 400 : 64 << 20,
                Memory = _pressure.OpenAccount(),
                Pages = new Failover.Core.Tests.CheckedPool { MovesPages = world.Scenario.Seed % 3 == 0 },
                BatchEntries = world.Scenario.BatchEntries,
                BatchBytes = world.Scenario.BatchEntries == 3 ? 200 : 1 << 20,
                // Then transactions and updates of several keys travel in parts, and all others pass between them.
                PartBytes = world.Scenario.BatchEntries == 3 ? 20 : 128 * 1024,
                ApplyAtOnce = world.Scenario.BatchEntries == 3 ? 2 : 10_000,
                // Then most batches are answered before they are applied.
                EarlyReplyWrites = world.Scenario.Seed % 2 == 1 ? 1 : 8,
                MinInSync = process.Settings.MinInSync,
                SessionCapacity = world.Scenario.SessionCapacity,
            },
            replay.Committed,
            replay.Entries,
            process.NodeStatus.LeaseOf(id),
            process.Now
        );
        replica.Executor = new ScriptExecutor(world.ExecutionRandom);
        replica.Changes = Changes = new ChangeRecorder(replica);
        _driver = new ReplicaDriver(replica, id, process.NodeStatus, Settings.Detection.HungAfter / 3, this);
        _driver.Begin();
        SeenCommit = Replica.Commit;
    }

    public PartitionId Id { get; }

    public ChangeRecorder Changes { get; }

    public ReplicaId Self { get; }

    public Replica Replica => _driver.Replica;

    public SimulatedLog Disk => _log;

    public Settings Settings => _process.Settings;

    /// <summary>The acknowledged entries in its log that the formation has lost, as of its last step.</summary>
    public Position[] Orphans { get; set; } = [];

    /// <summary>Up to where the checks have followed this replica.</summary>
    public long SeenCommit { get; set; }

    /// <summary>Up to where it had applied the log when its last step began.</summary>
    public long CommitBefore { get; private set; }

    /// <summary>Whether its view had <c>min-in-sync</c> replicas at the start or the end of its last step.</summary>
    public bool HadEnoughInSync { get; private set; }
    private bool _hasEnoughInSync;

    public Instant Now => _process.Now;

    public WallTime WallNow => _process.WallNow;

    public TimeSpan Timeout => _process.Timeout;

    public TimeSpan DiskSilentFor => _log.Syncing ? Now - _syncingSince : TimeSpan.Zero;

    TimeSpan IReplicaHost.LastSyncTime =>
        Now - _lastSync.EndedAt < Core.Detection.SyncTimes.ValidFor ? _lastSync.Took : TimeSpan.Zero;

    private PartitionLedger Ledger => _world.Ledgers[Id.Value];

    public void Ask(Func<RequestToken, ReplicaInput> request, Action<RequestOutcome> answered)
    {
        var token = new RequestToken(++_lastToken);
        var input = request(token);
        if (_world.Recovery.IsFormer(_machine))
        {
            answered(RequestOutcome.NotPrimary.Instance);
            return;
        }

        _requests.Add(token, Ledger.Answers.Submitted(input, answered));

        // Half of the reads try the shortcut of a client that is connected to the primary.
        if (
            input is ReplicaInput.Write { Command.IsRead: true } read
            && !_hangs
            && token.Value % 2 == 0
            && Replica.TryRead(read.Command, Now) is { } outcome
        )
            Perform(new ReplicaEffect.Response(token, outcome));
        else
            Tell(input);
    }

    public void Hang(bool hangs)
    {
        _hangs = hangs;
        while (!_hangs && _held.TryDequeue(out var input))
            Step(input);
    }

    public void Tell(ReplicaInput input)
    {
        if (_world.Network.Rules?.Intercept(_machine, input, Deliver) != true)
            Deliver(input);
    }

    private void Deliver(ReplicaInput input)
    {
        if (_process.ReplicaOf(Id) != this)
            return;
        if (_world.Logs)
            _world.Log($"{Self.Node} p{Id} {input}");
        if (_hangs)
            _held.Enqueue(input);
        else
            Step(input);
    }

    private void Step(ReplicaInput input)
    {
        _executions.Delivered(input);
        var (version, copies) = input switch
        {
            ReplicaInput.ViewCommitted view => (view.Version, view.Copies),
            ReplicaInput.ProposalEnded { Outcome: ProposalOutcome.Done { State: { } state } } when Replica.IsLeading =>
                (state.Version, state.CopyCount),
            _ => default,
        };
        if (version > _copiesVersion)
            (_copiesVersion, _copies) = (version, copies);
        _pressure.BeforeStep(Replica, Now);
        _driver.Tell(input);
    }

    public void Tell(VoterInput input) => _process.TellAcross(input);

    public void WakeReplica(Instant at) => _alarm.Rearm(at);

    public void Stepped(List<ReplicaEffect> effects)
    {
        _world.Trace(Replica.Last.Sequence, Replica.Commit);
        while (_logged < Replica.Last.Sequence && !_world.Recovery.IsFormer(_machine) && Replica.View?.Primary == Self)
        {
            Ledger.Time.Executed(new Position(Replica.Epoch, ++_logged), _world.Now);
            if (
                Replica.Data.Log.Holds(_logged)
                && Replica.Data.Log[_logged] is var entry
                && entry.Position.Epoch == Replica.Epoch
            )
                _appended.Add(entry);
        }

        _logged = Replica.Last.Sequence;
        if (!_machine.IsOutsider && !_world.Recovery.IsFormer(_machine))
        {
            Ledger.Observe(this, effects);
            _executions.Stepped(_appended, effects);
        }

        _appended.Clear();
        Changes.EndStep();
        CommitBefore = Replica.Commit - Replica.Data.AppliedInStep.Count;
        var hasEnough = Replica.View?.InSync.Length >= InSyncMinimum.Of(Settings.MinInSync, _copies);
        (HadEnoughInSync, _hasEnoughInSync) = (_hasEnoughInSync || hasEnough, hasEnough);
        Replica.Data.AppliedInStep.Clear();
    }

    public void Perform(ReplicaEffect effect)
    {
        switch (effect)
        {
            case ReplicaEffect.Append or ReplicaEffect.TruncateAfter or ReplicaEffect.Install:
                _log.Enqueue(effect);
                Sync();
                break;
            case ReplicaEffect.Send send:
                var from = Self.Node;
                _process.Send(send.To, p => p.OnReplicaMessage(Id, new ReplicaInput.Received(from, send.Message)));
                break;
            case ReplicaEffect.Response answer:
                if (!_requests.Remove(answer.Token, out var request))
                    throw new Violation("one answer per request", $"{answer} at {Self.Node}");
                Ledger.Answers.Answered(this, request, answer.Outcome);
                request.Answered(answer.Outcome);
                break;
            case ReplicaEffect.Delete:
                _process.Delete(this);
                break;
            case ReplicaEffect.RunDetached detached:
                RunDetached(detached.Request);
                break;
            case ReplicaEffect.ScheduleFlush:
                // Far longer than on a node, so that requests and faults arrive between early replies and their flush.
                _world.For(
                    _machine,
                    _world.Now + TimeSpan.FromMicroseconds(Replica.HasUnappliedBatch ? 5_000 : 20),
                    () => Tell(ReplicaInput.Flush.Instance)
                );
                break;
        }

        if (_world.Logs && effect is ReplicaEffect.Became or ReplicaEffect.LogMessage or ReplicaEffect.Response)
            _world.Log($"    {Self.Node} p{Id} {effect}");
    }

    /// <summary>It executes late, so that it would see any change that leaked into its copy of the map.</summary>
    private void RunDetached(DetachedRequest request)
    {
        var startedAt = _world.Now;
        _world.For(
            _machine,
            startedAt
                + _machine.ScriptDelay
                + TimeSpan.FromMilliseconds(Math.Pow(10, _world.ExecutionRandom.Between(0, 2.5))),
            () =>
            {
                request.Run(new ScriptExecutor(_world.ExecutionRandom, isDetached: true));
                if (request.Batch.Entries is [var first, ..])
                    Ledger.Time.Detached(first.Position.Epoch, request.Batch.Keys.Now, startedAt);
                Tell(new ReplicaInput.DetachedEnded(request));
            }
        );
    }

    private void Sync()
    {
        if (_log.Syncing || !_log.HasPending || _log.Failing)
            return;
        var operations = _log.BeginSync();
        _syncingSince = Now;
        _world.For(
            _machine,
            _world.Now
                + (_world.Scenario.DiskLatency * _world.Random.Between(0.5, 1.5))
                + _world.Disks.SlowDisk(_machine),
            () =>
            {
                if (_log.Failing)
                    return;
                var safe = _log.EndSync(operations);
                _lastSync = (Now - _syncingSince, Now);
                Tell(new ReplicaInput.Persisted(safe));
                if (Replica.Commit >= _log.Snapshot.At.Sequence + CheckpointEvery)
                    _log.Checkpoint(Replica.TakeSnapshot());
                Sync();
            }
        );
    }

    public void FailDisk()
    {
        _log.Failing = true;
        Tell(new ReplicaInput.StorageFailed("no space left on device"));
    }
}
