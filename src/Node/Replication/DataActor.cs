using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using Failover.Core.Drivers;
using Failover.Core.Replication;
using Failover.Core.Voting;
using Failover.Node.Feed;
using Failover.Node.Membership;
using Failover.Node.Metrics;
using Failover.Redis.Blocking;
using Failover.Redis.Commands;
using Failover.Redis.Server;

namespace Failover.Node.Replication;

/// <summary>
/// Hosts one <see cref="Replica"/>. Its inputs are requests, replication messages, storage results and views; its outputs are log writes,
/// messages and replies.
/// </summary>
internal sealed partial class DataActor : ReceiveActor, IReplicaHost
{
    /// <summary>Larger values go through Akka.Remote, which enforces the frame size.</summary>
    private const int MaxDirectValueBytes = 16 * 1024;

    private readonly DataSetup _setup;
    private readonly ReplicaDriver _driver;
    private readonly Replica _replica;
    private readonly ReplicaStore? _store;
    private readonly StoreMetrics _size;
    private readonly Dictionary<long, ReplyTarget> _replyTargets = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly IActorRef _self = Context.Self;
    private readonly DeadlineTimer _timer;
    private readonly PartitionFeed _feed;
    private readonly Checkpoints? _checkpoints;
    private long _tokens;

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
            setup.Board.LeaseOf(setup.Options.Partition),
            setup.Clock.Now
        );
        _replica.Changes = this;
        _checkpoints = store is null ? null : new Checkpoints(_replica, store, setup.SnapshotAfter, _self);
        _waiting = new WaitQueues(() => Now);
        _sweep = new DeadlineTimer(Context.System.Scheduler, setup.Clock, _self, new Sweep());
        _feed = setup.Feed.History.Attach(setup.Options.Partition, _replica.LastApplied, key =>
            _self.Ask<PartitionListing>(new ListItems(key), TimeSpan.FromMinutes(1))
        );
        _replica.Executor = _executor = NewExecutor(isDetached: false);
        _driver = new ReplicaDriver(_replica, setup.Options.Partition, setup.Board, setup.SignOfLifeEvery, this);
        _timer = new DeadlineTimer(Context.System.Scheduler, setup.Clock, _self, ReplicaInput.DeadlineReached.Instance);

        // The hot path first: the types are tried in this order.
        Receive<ReplicaEnvelope>(m => Drive(new ReplicaInput.Received(m.From, m.Message)));
        Receive<Request.Write>(m => OnForwarded(m, Sender));
        Receive<ReplicaInput.Persisted>(AtEndOfTurn, _ => setup.Local.Loop is not null);
        Receive<ReplicaInput.DetachedEnded>(OnDetachedEnded);
        Receive<ReplicaInput>(Drive);
        Receive<SiteRequestMessage>(m => Drive(m.Make(TokenFor(Sender, 0))));
        Receive<Request.Read>(m => Drive(new ReplicaInput.Read(TokenFor(m), m.Key)));
        Receive<Request.Peek>(m => Reply(Sender, m.Id, _replica.ReadKey(m.Key, Current().Time)));
        Receive<Request.ReadMap>(m => Drive(new ReplicaInput.ReadAll(TokenFor(m))));
        Receive<Request.CopyMap>(m => SendMap(Sender, m.Id, Current().Committed));
        Receive<Request.Switchover>(m => Drive(Asked(m)));
        Receive<RequestPart>(m => Context.ActorOf(Props.Create(() => new PartCollector(false))).Forward(m));
        Receive<Sweep>(OnSweep);
        Receive<ReplySent>(OnReplySent);
        Receive<CheckpointDue>(_ => _checkpoints?.Request());
        Receive<Checkpoints.Ended>(OnCheckpointEnded);
        Receive<ListItems>(m =>
            Sender.Tell(PartitionListing.Of(_replica.Entries, Current().Time, _replica.LastApplied, m.Key))
        );
    }

    /// <param name="Actor">Null for this node's router.</param>
    /// <param name="Bytes">The size of a forwarded request. Local ones count as their clients' buffers.</param>
    private readonly record struct ReplyTarget(
        IActorRef? Actor,
        long Id,
        Instant Since,
        bool IsProbe,
        bool IsRead,
        int Bytes
    );

    private sealed record ListItems(Bytes? Key);

    protected override SupervisorStrategy SupervisorStrategy() => Akka.Actor.SupervisorStrategy.StoppingStrategy;

    public Instant Now => _setup.Clock.Now;

    public WallTime WallNow => _setup.Clock.WallNow;

    public TimeSpan Timeout => _setup.Timeout;

    public TimeSpan DiskSilentFor => _store?.SyncingFor ?? TimeSpan.Zero;

    TimeSpan IReplicaHost.LastSyncTime => _store?.LastSyncTime ?? TimeSpan.Zero;

    protected override void PreStart()
    {
        _driver.Begin();
        _setup.Local.Replicas[_setup.Options.Partition.Value] = this;
    }

    protected override void PostStop()
    {
        _setup.Local.Replicas[_setup.Options.Partition.Value] = null;
        StopReporting();
        _batched.Clear();
        _timer.At(null);
        _sweep.At(null);
        _driver.End();
        _size.Set(0, 0);
        _setup.Limits.Memory.AddForwarded(-_replyTargets.Values.Sum(replyTo => (long)replyTo.Bytes));
        _replyTargets.Clear();
        _setup.Options.Memory?.Dispose();
        _store?.Dispose();
    }

    /// <summary>Loads the generic code for <see cref="_replyTargets"/>, which a standby first needs when it is promoted.</summary>
    public static void WarmUp() => new Dictionary<long, ReplyTarget> { { 0, default } }.Remove(0, out _);

    public bool Is(IActorRef actor) => _self.Equals(actor);

    public void Tell(VoterInput input) => _setup.Voter.Tell(input);

    public void WakeReplica(Instant at) => _timer.At(at);

    /// <summary>For a stale read, which must see this primary's acknowledged writes, and no expired keys.</summary>
    private Replica Current()
    {
        if (_replica.HasUnappliedBatch)
            Drive(ReplicaInput.ApplyAnswered.Instance);
        _replica.Now = Now;
        return _replica;
    }

    private RequestToken TokenFor(Request request) =>
        TokenFor(Sender, request.Id, request is Request.Read { IsProbe: true });

    private RequestToken TokenFor(IActorRef? replyTo, long id, bool isProbe = false, bool isRead = false, int bytes = 0)
    {
        var token = new RequestToken(++_tokens);
        _replyTargets.Add(token.Value, new ReplyTarget(replyTo, id, _setup.Clock.Now, isProbe, isRead, bytes));
        return token;
    }

    private ReplicaInput.Switchover Asked(Request.Switchover switchover) =>
        new(TokenFor(switchover), switchover.To, switchover.Reason)
        {
            Evidence = switchover.Evidence,
            IsAutomatic = switchover.IsAutomatic,
        };

    private void Drive(ReplicaInput input)
    {
        try
        {
            _driver.Tell(input);
        }
        catch (Exception broken)
        {
            GiveUp(broken);
        }

        _feed.Publish();
        ServeWaiting();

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
    private void GiveUp(Exception broken)
    {
        _log.Error(broken, "the replica of partition {0} has failed: {1}", _setup.Options.Partition, broken.Message);
        _driver.Tell(new ReplicaInput.StorageFailed(broken.Message));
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
            case ReplicaEffect.Response answer:
                Answer(answer.Token, answer.Outcome);
                break;
            case ReplicaEffect.RunDetached detached:
                RunDetached(detached.Request);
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
                OnBecame(became.Role);
                Announce(Doing(became.Role), $"in epoch {became.Epoch}");
                break;
            case ReplicaEffect.Propose or ReplicaEffect.ReleaseLease:
                // The voter handles these.
                break;
            case ReplicaEffect.Serving serving:
                Announce(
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
                break;
            case ReplicaEffect.LogMessage noted:
                PartitionLog
                    .Of(_context.System)
                    .Write(_setup.Options.Partition, $"{noted.Message}, in", noted.Message, line =>
                        _log.Warning("{0}", line)
                    );
                break;
            default:
                throw new System.Diagnostics.UnreachableException($"Unhandled effect: {effect}");
        }
    }

    private static string Doing(ReplicaRole role) =>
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

    private void Announce(string doing, string detail)
    {
        var (summary, partition) = ($"{_setup.Options.Self.Node} {doing}", _setup.Options.Partition);
        PartitionLog
            .Of(_context.System)
            .Announce(_log, "role", partition, summary, $"{summary} partition {partition} {detail}");
    }

    private void Answer(RequestToken token, RequestOutcome outcome)
    {
        if (!_replyTargets.Remove(token.Value, out var replyTo))
            return;
        if (replyTo.Bytes > 0)
            _setup.Limits.Memory.AddForwarded(-replyTo.Bytes);
        if (replyTo.IsRead && outcome is RequestOutcome.Written)
            _setup.Metrics.Read(Now - replyTo.Since, "linearizable");
        else if (!replyTo.IsProbe)
            Measure(outcome, _setup.Clock.Now - replyTo.Since);
        if (replyTo is { IsProbe: true, Actor: { } prober })
            prober.Tell(new Response(replyTo.Id, outcome), _self);
        else
            Reply(replyTo.Actor, replyTo.Id, outcome);
    }

    private void Reply(IActorRef? receiver, long id, RequestOutcome outcome)
    {
        if (receiver is null)
            _setup.Local.Router?.Tell(new RouterInput.Answered(id, outcome));
        else if (
            outcome is RequestOutcome.Written { Result: CommandResult.Reply { Bytes: var reply } }
            && PartSender.IsLargeReply(reply.Length)
        )
            SendLargeReply(receiver, id, reply);
        else if (outcome is RequestOutcome.ReadMany all)
            SendMap(receiver, id, all.Entries);
        else if (
            outcome
                is not (
                    RequestOutcome.Written
                    or RequestOutcome.ReadOne { Value: null or { Json.Length: <= MaxDirectValueBytes } }
                )
            || !_setup.Directory.TryAnswer(receiver, new Response(id, outcome))
        )
            receiver.Tell(new Response(id, outcome), _self);
    }

    private void Measure(RequestOutcome outcome, TimeSpan time)
    {
        switch (outcome)
        {
            case RequestOutcome.Written { Result: Core.Store.CommandResult.VersionMismatch }:
                _setup.Metrics.Write(time, "conflict");
                break;
            case RequestOutcome.Written:
                _setup.Metrics.Write(time, "ok");
                _setup.Metrics.Processed();
                break;
            case RequestOutcome.ReadOne or RequestOutcome.ReadMany:
                _setup.Metrics.Read(time, "linearizable");
                break;
            case RequestOutcome.Refused:
                _setup.Metrics.Write(time, "refused");
                break;
        }
    }

    /// <summary>A local receiver gets the map by reference, because any thread may read it. A remote one gets it in parts.</summary>
    private void SendMap(IActorRef receiver, long id, Core.Store.StoredMap map)
    {
        if (receiver.Path.Address.HasLocalScope)
            receiver.Tell(new Response(id, new RequestOutcome.ReadMany(map)));
        else
            _context.ActorOf(MapSender.Props(receiver, id, map)).Tell(new NextPart(id));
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

/// <summary>The dependencies of a replica's actor.</summary>
/// <param name="Timeout">How long one proposal may take.</param>
internal sealed record DataSetup(
    ReplicaOptions Options,
    PeerDirectory Directory,
    MonotonicClock Clock,
    SharedNodeStatus Board,
    IActorRef Voter,
    FailoverMetrics Metrics,
    TimeSpan Timeout,
    CheckpointPolicy SnapshotAfter,
    TailFiles Tails
)
{
    /// <summary>How often an idle replica reports that it is alive. Any other activity also counts.</summary>
    public TimeSpan SignOfLifeEvery { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>Called when the partition has moved away, to have the actor stopped and its data deleted.</summary>
    public Action Retired { get; init; } = () => { };

    public LocalRoutes Local { get; init; } = new();

    public required RedisLimits Limits { get; init; }

    public PubSub PubSub { get; init; } = new();

    public ChangeFeed Feed { get; init; } = new(TimeProvider.System);
}
