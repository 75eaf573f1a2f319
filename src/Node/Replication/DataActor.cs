using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using Failover.Core.Drivers;
using Failover.Core.Replication;
using Failover.Core.Voting;
using Failover.Node.Feed;
using Failover.Node.Metrics;
using Failover.Redis.Blocking;
using Failover.Redis.Execution;

namespace Failover.Node.Replication;

/// <summary>
/// Hosts one <see cref="Replica"/>. Its inputs are requests, replication messages, storage results and views; its outputs are log writes,
/// messages and replies.
/// </summary>
internal sealed class DataActor : ReceiveActor, IReplicaHost
{
    /// <summary>Routers retry a request after this time, so an older copy can be dropped.</summary>
    public static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly DataSetup _setup;
    private readonly ReplicaDriver _driver;
    private readonly Replica _replica;
    private readonly ReplicaStore? _store;
    private readonly StoreMetrics _size;
    private readonly Checkpoints? _checkpoints;
    private readonly ReplyFlowControl _flowControl;
    private readonly ReplySender _replies;
    private readonly BlockedClients _blocked;
    private readonly ChangePublisher _changes;
    private readonly RedisExecutors _executors;
    private readonly SwitchoverDrains _drains;
    private readonly DeadlineTimer _timer;
    private readonly Queue<ReplicaInput> _batched = new();
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ActorSystem _system = Context.System;
    private readonly IActorRef _self = Context.Self;
    private long _lastCommit;

    /// <param name="content">Cleared here, or the actor's <see cref="Props"/> would keep the recovered data alive forever.</param>
    public DataActor(DataSetup setup, ReplicaStore? store, StrongBox<RecoveredReplica?> content)
    {
        var recovered = content.Value ?? throw new InvalidOperationException("A replica is never restarted in place.");
        content.Value = null;
        _setup = setup;
        _store = store;
        _size = setup.Metrics.Store(setup.Options.Partition);
        _replica = new Replica(
            setup.Options,
            recovered.Snapshot,
            recovered.Entries,
            setup.NodeStatus.LeaseOf(setup.Options.Partition),
            setup.Clock.Now
        );
        recovered.Snapshot.Entries.Unpin();
        _checkpoints = store is null ? null : new Checkpoints(_replica, store, setup.SnapshotAfter, _self);
        _flowControl = new ReplyFlowControl(setup.Clock, Context, Submit);
        _replies = new ReplySender(setup, _flowControl, Context);
        _blocked = new BlockedClients(_replica, _replies, setup.Clock, Context);
        var feed = setup.Feed.History.Attach(setup.Options.Partition, _replica.LastApplied, key =>
            _self.Ask<PartitionListing>(new ListItems(key), TimeSpan.FromMinutes(1))
        );
        _replica.Changes = _changes = new ChangePublisher(_replica, feed, _blocked.Queues, setup);
        _executors = new RedisExecutors(setup, _blocked.Queues, _self);
        _replica.Executor = _executors.OnLoop;
        _driver = new ReplicaDriver(_replica, setup.Options.Partition, setup.NodeStatus, setup.SignOfLifeEvery, this);
        _drains = new SwitchoverDrains(setup.DrainActors, _self);
        _timer = new DeadlineTimer(Context.System.Scheduler, setup.Clock, _self, ReplicaInput.DeadlineReached.Instance);

        // The hot path first: the types are tried in this order.
        Receive<ReplicaEnvelope>(m => Drive(new ReplicaInput.Received(m.From, m.Message)));
        Receive<Request.Write>(m => OnForwarded(m, Sender));
        Receive<ReplicaInput.Persisted>(AtEndOfTurn, _ => setup.Local.Loop is not null);
        Receive<ReplicaInput.DetachedEnded>(OnDetachedEnded);
        Receive<ReplicaInput>(Drive);
        Receive<SiteRequestMessage>(m => Drive(m.Make(_replies.Track(Sender, 0))));
        Receive<Request.Read>(m => Drive(new ReplicaInput.Read(TokenFor(m), m.Key, m.Term)));
        Receive<Request.Peek>(m => _replies.Send(Sender, m.Id, _replica.ReadKey(m.Key, UpToDate().Time)));
        Receive<Request.ReadMap>(m => Drive(new ReplicaInput.ReadAll(TokenFor(m))));
        Receive<Request.CopyMap>(m => _replies.SendMap(Sender, m.Id, UpToDate().Committed));
        Receive<Request.Switchover>(OnSwitchover);
        Receive<SwitchoverDrains.Drained>(m => Drive(_drains.End(m)));
        Receive<RequestPart>(m => Context.ActorOf(Props.Create(() => new PartCollector(false))).Forward(m));
        Receive<BlockedClients.Sweep>(_blocked.OnSweep);
        Receive<ReplyFlowControl.Sent>(_flowControl.OnSent);
        Receive<CheckpointDue>(_ => _checkpoints?.Request());
        Receive<Checkpoints.Ended>(OnCheckpointEnded);
        Receive<ListItems>(m =>
            Sender.Tell(PartitionListing.Of(_replica.Entries, UpToDate().Time, _replica.LastApplied, m.Key))
        );
    }

    private sealed record ListItems(Bytes? Key);

    protected override SupervisorStrategy SupervisorStrategy() => Akka.Actor.SupervisorStrategy.StoppingStrategy;

    public Instant Now => _setup.Clock.Now;

    public WallTime WallNow => _setup.Clock.WallNow;

    public TimeSpan Timeout => _setup.Timeout;

    public TimeSpan DiskSilentFor => _store?.SyncingFor ?? TimeSpan.Zero;

    TimeSpan IReplicaHost.LastSyncTime => _store?.LastSyncTime ?? TimeSpan.Zero;

    private Action DriveNext =>
        field ??= () =>
        {
            if (_batched.TryDequeue(out var next))
                Drive(next);
        };

    protected override void PreStart()
    {
        _driver.Begin();
        _setup.Local.Replicas[_setup.Options.Partition.Value] = this;
    }

    protected override void PostStop()
    {
        _setup.Local.Replicas[_setup.Options.Partition.Value] = null;
        _changes.Stop();
        _batched.Clear();
        _timer.At(null);
        _blocked.Stop();
        _driver.End();
        _size.Set(0, 0);
        _replies.Stop();
        _replica.Data.Map.Free();
        _setup.Options.Memory?.Dispose();
        _store?.Dispose();
    }

    public bool Is(IActorRef actor) => _self.Equals(actor);

    public void Tell(VoterInput input) => _setup.Voter.Tell(input);

    public void WakeReplica(Instant at) => _timer.At(at);

    /// <summary>Submits a request from this node's router, which gets the reply through <see cref="LocalRoutes"/>.</summary>
    public void Submit(Request.Write request) => Submit(request, sender: null);

    /// <summary>Handles an input after the requests of this turn, so that a batch which it starts includes them.</summary>
    public void AtEndOfTurn(ReplicaInput input)
    {
        if (_setup.Local.Loop is not { } loop)
        {
            _self.Tell(input);
            return;
        }

        _batched.Enqueue(input);
        loop.Batch(DriveNext);
    }

    /// <inheritdoc cref="Replica.TryRead"/>
    public RequestOutcome? TryRead(Command read)
    {
        var start = Now;
        _executors.OnLoop.Partitions = _setup.NodeStatus.Count;
        var outcome = _replica.TryRead(read, start);
        if (outcome is not null)
            _setup.Metrics.Read(Now - start, "linearizable");
        return outcome;
    }

    /// <summary>Submits a request from another node's router.</summary>
    public void OnForwarded(Request.Write request, IActorRef sender)
    {
        // The router retries a dropped request.
        if (
            _setup.Limits.Memory.HasCapacityForForwarded(request.Command.Size) && !_flowControl.TryHold(request, sender)
        )
            Submit(request, sender);
    }

    /// <summary>On the event loop. The counts include expired keys that have not been deleted yet.</summary>
    public (long Keys, long Expiring) CountKeys(int database) =>
        UpToDate().Entries.Database(database) is { } table ? (table.Count, table.Expiring) : default;

    private void Submit(Request.Write request, IActorRef? sender)
    {
        if (Polls.IsPoll(request.Command))
            _blocked.OnPoll(request, sender);
        else if (Polls.TicketOf(request.Command) is { } ticket)
            SubmitInTurn(ticket, request, sender);
        else
            Enqueue(request, sender);
    }

    /// <summary>A separate method, so that other requests do not allocate its closure.</summary>
    private void SubmitInTurn(Ticket ticket, Request.Write request, IActorRef? sender) =>
        _blocked.SubmitInTurn(ticket, () => Enqueue(request, sender));

    private void Enqueue(Request.Write request, IActorRef? sender)
    {
        var command = request.Command;
        var token = _replies.Track(
            sender,
            request.Id,
            isRead: command.IsRead,
            bytes: sender is null ? 0 : command.Size
        );
        _executors.OnLoop.Partitions = _setup.NodeStatus.Count;
        Drive(
            new ReplicaInput.Write(token, command, request.Session, request.Term)
            {
                Deadline = request.Deadline,
                IsAbandoned = request.IsAbandoned,
            }
        );
    }

    private void OnDetachedEnded(ReplicaInput.DetachedEnded ended)
    {
        _blocked.OnDetachedEnded(ended.Request.Request.Command);
        Drive(ended);
    }

    /// <summary>For a stale read, which must see this primary's acknowledged writes, and no expired keys.</summary>
    private Replica UpToDate()
    {
        if (_replica.HasUnappliedBatch)
            Drive(ReplicaInput.ApplyAnswered.Instance);
        _replica.Now = Now;
        return _replica;
    }

    private RequestToken TokenFor(Request request) =>
        _replies.Track(Sender, request.Id, request is Request.Read { IsProbe: true });

    private void OnSwitchover(Request.Switchover request)
    {
        var switchover = new ReplicaInput.Switchover(TokenFor(request), request.To, request.Reason)
        {
            Evidence = request.Evidence,
            IsAutomatic = request.IsAutomatic,
        };
        if (!_drains.TryBegin(switchover))
            Drive(switchover);
    }

    private void Drive(ReplicaInput input)
    {
        try
        {
            _driver.Tell(input);
        }
        catch (Exception error)
        {
            Fail(error);
        }

        _changes.Publish();
        _blocked.Serve();

        // A write is only queued for its batch. Nothing changes until the batch is flushed.
        if (input is ReplicaInput.Write)
            return;
        _store?.Commit(_replica.Commit);
        _checkpoints?.StartIfDue();
        _size.Set(_replica.Count, _replica.Size);
    }

    /// <summary>
    /// An invariant is broken, so the replica stops serving, and the node keeps reporting why. It is never restarted in place, because its
    /// state may be the cause.
    /// </summary>
    private void Fail(Exception error)
    {
        _log.Error(error, "the replica of partition {0} has failed: {1}", _setup.Options.Partition, error.Message);
        _driver.Tell(new ReplicaInput.StorageFailed(error.Message));
    }

    public void Perform(ReplicaEffect effect)
    {
        switch (effect)
        {
            case ReplicaEffect.Send send:
                _setup.Metrics.MessageSent();
                Send(send);
                break;
            case ReplicaEffect.Append append:
                _setup.Metrics.Batch(append.Entries.Length);
                _store!.Append(append.Entries, append.Committed);
                break;
            case ReplicaEffect.Response response:
                _replies.Complete(response.Token, response.Outcome);
                _drains.OnResponse(response);
                break;
            case ReplicaEffect.RunDetached detached:
                _executors.RunDetached(detached.Request);
                break;
            case ReplicaEffect.ScheduleFlush when _replica.HasUnappliedBatch && _setup.Local.Loop is { } loop:
                // The loop sends the replies, applies the batch, reads further requests, and then starts the next batch.
                _batched.Enqueue(ReplicaInput.ApplyAnswered.Instance);
                loop.Post(DriveNext);
                AtEndOfTurn(ReplicaInput.Flush.Instance);
                break;
            case ReplicaEffect.ScheduleFlush:
                AtEndOfTurn(ReplicaInput.Flush.Instance);
                break;
            case ReplicaEffect.TruncateAfter truncate:
                _store!.TruncateAfter(truncate.Sequence);
                break;
            case ReplicaEffect.Install install:
                _store!.Install(install.Snapshot);
                _checkpoints!.OnInstalled(install.Snapshot);
                break;
            case ReplicaEffect.Became became:
                _changes.OnRoleChanged(became.Role);
                LogRole(Describe(became.Role), $"in epoch {became.Epoch}");
                break;
            case ReplicaEffect.Propose or ReplicaEffect.ReleaseLease:
                // The voter handles these.
                break;
            case ReplicaEffect.Serving serving:
                LogRole(
                    "serves",
                    $"as primary of epoch {serving.Epoch}, {serving.SincePromotion.TotalMilliseconds:0.0} ms after it learned of its promotion"
                );
                break;
            case ReplicaEffect.Delete:
                _setup.Retired();
                break;
            case ReplicaEffect.Lost lost:
                _setup.Metrics.Lost(lost.Entries);
                break;
            case ReplicaEffect.KeepTail kept:
                _log.Warning("{0}", _setup.Tails.Keep(kept.Tail));
                kept.Tail.Final?.Revoke();
                break;
            case ReplicaEffect.LogMessage logged:
                PartitionLog
                    .Of(_system)
                    .Write(_setup.Options.Partition, $"{logged.Message}, in", logged.Message, line =>
                        _log.Warning("{0}", line)
                    );
                break;
            default:
                throw new System.Diagnostics.UnreachableException($"Unhandled effect: {effect}");
        }
    }

    private void Send(ReplicaEffect.Send send)
    {
        var envelope = new ReplicaEnvelope(_setup.Options.Partition, _setup.Options.Self.Node, send.Message);
        if (_setup.Local.Notices is { } notices)
        {
            if (_replica.Commit != _lastCommit)
                notices.Committed(envelope.Partition, Now);
            _lastCommit = _replica.Commit;
            notices.Send(send.To, envelope);
        }
        else
            _setup.Directory.Send(send.To, envelope);
    }

    private static string Describe(ReplicaRole role) =>
        role switch
        {
            ReplicaRole.Starting => "starts",
            ReplicaRole.Candidate => "is waiting to be promoted again in",
            ReplicaRole.Joining => "joins",
            ReplicaRole.Standby => "is standby of",
            ReplicaRole.Promoting => "is being promoted to primary of",
            ReplicaRole.Primary => "is primary of",
            ReplicaRole.Draining => "hands over",
            ReplicaRole.Failed => "gives up",
            _ => throw new System.Diagnostics.UnreachableException($"Unhandled role: {role}"),
        };

    private void LogRole(string action, string detail)
    {
        var (summary, partition) = ($"{_setup.Options.Self.Node} {action}", _setup.Options.Partition);
        PartitionLog
            .Of(_system)
            .Announce(_log, "role", partition, summary, $"{summary} partition {partition} {detail}");
    }

    private void OnCheckpointEnded(Checkpoints.Ended ended)
    {
        _checkpoints!.OnEnded(ended);
        if (ended.Failure is { } failure)
            _log.Warning("failed to write a snapshot of partition {0}: {1}", _setup.Options.Partition, failure.Message);
    }
}

/// <summary>A request to copy the log from or to the other site. The reply is a <see cref="Response"/>.</summary>
internal sealed record SiteRequestMessage(Func<RequestToken, ReplicaInput.SiteRequest> Make);
