using Failover.Core.Execution;
using Failover.Core.Memory;
using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>Executes requests on a <see cref="Keyspace"/>, and encodes their effects as log entries.</summary>
internal sealed class Batch
{
    /// <summary>A pipeline returns a partial reply at this size, which bounds the bytes in flight per client.</summary>
    private const int ReplyBytes = 64 * 1024;

    /// <summary>A larger reply is not replicated: a retry learns only that the request may have been executed.</summary>
    private const int MaxLoggedReplyBytes = 2 << 20;

    [ThreadStatic]
    private static Batch? _spare;

    private readonly PackedBuffer _replies = new() { IsPooled = true };
    private Position _next;
    private long _wallOffset;

    /// <summary>A replica supplies its own, because entries that share memory must leave the log together.</summary>
    public EntryWriter Writer { get; set; } = new();

    public Keyspace Keys { get; } = new();
    public List<LogEntry> Entries { get; } = [];
    public long Bytes { get; private set; }

    /// <summary>All replicas on a thread share one batch, so that buffer memory does not grow with the number of partitions.</summary>
    public static Batch Rent()
    {
        var batch = _spare ?? new();
        _spare = null;
        return batch;
    }

    public void Open(StoredMap committed, long time, Position first, long wallOffset)
    {
        Keys.Open(committed, time);
        Entries.Clear();
        (_next, Keys.Version, _wallOffset, Bytes) = (first, first.Version, wallOffset, 0);
    }

    /// <summary>Opens the batch at the end of the replica's log.</summary>
    /// <param name="map">The committed map, or a copy of it.</param>
    public void Open(ReplicaContext context, StoredMap map, long time)
    {
        var (clock, now) = (context.Data.Clock, context.Now);
        var current = clock.Read(map, now);
        Open(
            map,
            time,
            new Position(context.Epoch, context.Log.Last.Sequence + 1),
            clock.WallOffset(map, current, now)
        );
        Keys.UnixOffset = clock.UnixOffset(map, current, now);
        Keys.IsAbandoned = false;
    }

    /// <summary>Ends a <see cref="Rent"/>, and releases the map and the requests.</summary>
    public void Return()
    {
        Open(StoredMap.Empty, 0, default, 0);
        (Keys.Capacity, _spare) = (Capacity.Unlimited, this);
    }

    /// <returns>Null if the request must run on a worker thread.</returns>
    public RequestOutcome? Run(Command command, SessionStamp? session, IExecutor? executor)
    {
        if (command is Command.Execute execute && executor is not null)
            return Run(execute, session, executor);
        if (command is Command.Execute or Command.Effects)
            return new RequestOutcome.Refused(RefusalKind.Conflict, "this replica cannot execute the command");
        var start = Keys.Save();
        var result = MapCommands.Execute(command, Keys);
        var isDeclined = !CacheEviction.MakeRoom(command, Keys);
        if (isDeclined || Keys.Overflows)
        {
            var refusal = new RequestOutcome.Refused(
                RefusalKind.Full,
                isDeclined ? CacheEviction.Declined : Keys.OverflowReason
            );
            Keys.Rollback(start);
            return refusal;
        }

        if (!command.IsRead)
            Log(result, session, session is null ? 0 : command.Fingerprint);
        return new RequestOutcome.Written(result, _next.Epoch);
    }

    /// <summary>Ends the current entry. Without effects it is just a timestamp.</summary>
    public void Log(CommandResult result, SessionStamp? session = null, uint fingerprint = 0, long? continues = null)
    {
        if (Entries.Count == 0 && _wallOffset != Keys.Committed.WallOffset)
            Keys.SetWallOffset(_wallOffset);
        Add(Writer.Write(_next, new Command.Effects(Keys.Now, Keys.Effects, result, fingerprint, continues), session));
    }

    private void Add(in LogEntry entry)
    {
        Entries.Add(entry);
        Bytes += entry.Size;
        _next = _next with { Sequence = _next.Sequence + 1 };
        Keys.NextEntry();
        Keys.Version = _next.Version;
    }

    /// <summary>
    /// Each unit that changes something is one entry, with the replies since the previous one. If only some of them survive a
    /// failover, a retry gets exactly their replies, and the sender submits the rest as a new request.
    /// </summary>
    private RequestOutcome.Written? Run(Command.Execute request, SessionStamp? session, IExecutor executor)
    {
        var payload = new PackedReader(request.Payload.Memory);
        var logged = 0;
        UnitOutcome outcome;
        do
        {
            outcome = executor.Execute(ref payload, request.IsReadOnly, Keys, _replies);
            if (Keys.Effects.Length > 0)
                logged = LogUnit(request, session, logged);
        } while (
            outcome == UnitOutcome.Done && !payload.IsAtEnd && _replies.Length < ReplyBytes && !executor.IsTurnOver
        );

        if (_replies.Length == 0)
            return null;
        // A write that changed nothing is recorded too: a delayed duplicate could find another state, and change it.
        if (logged == 0 && !request.IsReadOnly)
            LogUnit(request, session, logged);
        Bytes += _replies.Length;
        return new RequestOutcome.Written(new CommandResult.Reply(_replies.Take()), _next.Epoch);
    }

    private int LogUnit(Command.Execute request, SessionStamp? session, int logged)
    {
        Invariant.Holds(!request.IsReadOnly);
        var (reply, isKept) = (new Bytes(_replies.Written[logged..]), _replies.Length <= MaxLoggedReplyBytes);
        if (logged > 0 && isKept && session is not null)
        {
            Add(Writer.Write(_next, new Continuation(Keys.Now, Keys.Effects, reply, session.Request)));
            return _replies.Length;
        }

        CommandResult result = isKept ? new CommandResult.Reply(reply) : CommandResult.SessionExpired.Instance;
        if (logged == 0)
            Log(result, session, request.Fingerprint);
        else
            Log(result, continues: session?.Request);
        return _replies.Length;
    }
}

/// <summary>A slow request that runs on a copy of the map, away from the event loop.</summary>
internal sealed class DetachedRequest(ReplicaInput.Write request, Batch batch, StoredMap map)
{
    private readonly StoredMap _map = map;

    public ReplicaInput.Write Request => request;
    public Batch Batch => batch;
    public Instant StartedAt { get; private init; }
    public RequestOutcome? Outcome { get; private set; }

    public static DetachedRequest Start(
        ReplicaContext context,
        ReplicaInput.Write request,
        long time,
        bool isAbandoned = false
    )
    {
        var detached = new DetachedRequest(request, new Batch(), context.Data.Entries.Copy(lends: true))
        {
            StartedAt = context.Now,
        };
        detached.Batch.Open(context, detached._map, time);
        (detached.Batch.Keys.IsAbandoned, detached.Batch.Keys.Capacity) = (isAbandoned, context.Memory.Capacity);
        context.Emit(new ReplicaEffect.RunDetached(detached));
        return detached;
    }

    /// <summary>Call it once, on any thread, then return the instance in <see cref="ReplicaInput.DetachedEnded"/>.</summary>
    /// <param name="executor">Must never report a unit as too slow.</param>
    public void Run(IExecutor executor)
    {
        executor.BeginTurn();
        Outcome = batch.Run(request.Command, request.Session, executor);
    }

    /// <summary>Releases its copy of the map, after the run. Its outcome and its entries stay valid.</summary>
    public void Unpin() => _map.Unpin();
}
