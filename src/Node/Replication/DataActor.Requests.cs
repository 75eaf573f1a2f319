using Akka.Actor;
using Failover.Core.Replication;
using Failover.Redis.Execution;

namespace Failover.Node.Replication;

/// <summary>Hosts command execution: direct calls, worker threads, and flow control of replies to other nodes.</summary>
internal sealed partial class DataActor
{
    /// <summary>Routers retry a request after this time, so an older copy can be dropped.</summary>
    private static readonly TimeSpan RepeatedAfter = TimeSpan.FromSeconds(1);

    private readonly IActorContext _context = Context;
    private readonly RedisExecutor _executor;
    private readonly Dictionary<Address, ReplyWindow> _windows = [];
    private readonly Queue<ReplicaInput> _batched = new();
    private long _lastCommit;
    private Task _slowReads = Task.CompletedTask;

    /// <summary>The large replies that one node has not confirmed yet, and its requests that wait for them.</summary>
    private sealed class ReplyWindow
    {
        public long Bytes { get; set; }
        public bool IsFull => Bytes >= 8 << 20;
        public Queue<(IActorRef Sender, Request.Write Request, Instant At)> Waiting { get; } = new();
    }

    private sealed record ReplySent(ReplyWindow Window, int Bytes);

    private Action DriveNext =>
        field ??= () =>
        {
            if (_batched.TryDequeue(out var next))
                Drive(next);
        };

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
        _executor.Partitions = _setup.Board.Count;
        var outcome = _replica.TryRead(read, start);
        if (outcome is not null)
            _setup.Metrics.Read(Now - start, "linearizable");
        return outcome;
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

    private RedisExecutor NewExecutor(bool isDetached) =>
        new(_setup.Limits)
        {
            Partition = _setup.Options.Partition.Value,
            Partitions = _setup.Board.Count,
            IsDetached = isDetached,
            Subscribers = _setup.PubSub.Count,
            Waiting = isDetached ? null : _waiting,
            SlowLog = _slowLog,
        };

    private void Submit(Request.Write request, IActorRef? sender)
    {
        if (Polls.IsPoll(request.Command))
        {
            OnPoll(request, sender);
        }
        else if (Polls.TicketOf(request.Command) is { } ticket)
        {
            SubmitInTurn(ticket, request, sender);
        }
        else
        {
            Enqueue(request, sender);
        }
    }

    private void Enqueue(Request.Write request, IActorRef? sender)
    {
        var bytes = sender is null ? 0 : request.Command.Size;
        if (bytes > 0)
            _setup.Limits.Memory.AddForwarded(bytes);
        _executor.Partitions = _setup.Board.Count;
        Drive(
            new ReplicaInput.Write(
                TokenFor(sender, request.Id, isRead: request.Command.IsRead, bytes: bytes),
                request.Command,
                request.Session,
                request.Term
            )
            {
                Deadline = request.Deadline,
                IsAbandoned = request.IsAbandoned,
            }
        );
    }

    public void OnForwarded(Request.Write request, IActorRef sender)
    {
        // The router retries a dropped request.
        if (!_setup.Limits.Memory.HasCapacityForForwarded(request.Command.Size))
            return;
        if (
            request.Command is not Command.Execute
            || !_windows.TryGetValue(sender.Path.Address, out var window)
            || !window.IsFull
        )
        {
            Submit(request, sender);
            return;
        }

        while (window.Waiting.TryPeek(out var oldest) && Now - oldest.At > RepeatedAfter)
            window.Waiting.Dequeue();
        window.Waiting.Enqueue((sender, request, Now));
    }

    private void SendLargeReply(IActorRef receiver, long id, Bytes reply)
    {
        if (!_windows.TryGetValue(receiver.Path.Address, out var window))
            _windows[receiver.Path.Address] = window = new ReplyWindow();
        window.Bytes += reply.Length;
        _context.WatchWith(
            _context.ActorOf(PartSender.ForReply(receiver, id, reply)),
            new ReplySent(window, reply.Length)
        );
    }

    private void OnReplySent(ReplySent sent)
    {
        sent.Window.Bytes -= sent.Bytes;
        while (!sent.Window.IsFull && sent.Window.Waiting.TryDequeue(out var next))
            Submit(next.Request, next.Sender);
    }

    /// <summary>Each runs on its own thread, so that it cannot starve the pool. Reads run one at a time, as do a replica's writes.</summary>
    private void RunDetached(DetachedRequest request)
    {
        var (isRead, queuedAt) = (request.Request.Command.IsRead, Now);
        var task = (isRead ? _slowReads : Task.CompletedTask).ContinueWith(
            _ =>
            {
                try
                {
                    if (!isRead || Now - queuedAt < RepeatedAfter)
                        request.Run(NewExecutor(isDetached: true));
                }
                finally
                {
                    _self.Tell(new ReplicaInput.DetachedEnded(request));
                }
            },
            CancellationToken.None,
            TaskContinuationOptions.HideScheduler,
            new OwnThreadScheduler("failover-slow")
        );
        if (isRead)
            _slowReads = task;
    }
}
