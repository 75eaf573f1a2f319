using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Failover.Core.Execution;
using Failover.Redis.Blocking;
using Failover.Redis.Commands;
using Failover.Redis.Keys;
using Failover.Redis.Scripting;
using Failover.Redis.Scripting.Runtime;

namespace Failover.Redis.Execution;

/// <summary>Executes Redis commands, transactions and scripts at a partition's primary.</summary>
internal sealed class RedisExecutor(RedisLimits limits) : Context(limits), IExecutor, IScriptHost
{
    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan InlineScriptLimit = TimeSpan.FromMilliseconds(7);

    /// <summary>All partitions on the event loop share one engine, and so its compiled scripts.</summary>
    [ThreadStatic]
    private static ScriptEngine? _engine;

    private static readonly ConcurrentQueue<ScriptEngine> IdleEngines = new();

    private readonly Bytes[] _words = new Bytes[32];
    private readonly ScriptAdmission _admission = new();
    private readonly PendingChanges _changes = new(limits);

    /// <summary>See <see cref="Keyspace.Release"/>. Null until the running script writes.</summary>
    private HashSet<Bytes>? _written;
    private Caller _caller;
    private long _turnStart;
    private bool _isReadOnly;
    private bool _isTurnOver;
    private uint _units;
    private int _prefetchedTo;

    private readonly record struct Rented(ScriptEngine Engine, bool IsPooled) : IDisposable
    {
        public void Dispose()
        {
            if (IsPooled && IdleEngines.Count < 4)
                IdleEngines.Enqueue(Engine);
        }
    }

    /// <summary>Reading the clock costs as much as a tenth of a small command, so most of those skip it.</summary>
    public bool IsTurnOver =>
        IsDetached
        || (_isTurnOver |= (IsNested || Work > 8 || ++_units % 16 == 0) && Stopwatch.GetElapsedTime(_turnStart) > Turn);

    public SlowLog SlowLog { get; init; } = new();

    int IScriptHost.Seed => Remote?.Seed ?? Random.Shared.Next();

    public void BeginTurn() => (_turnStart, _isTurnOver) = (Stopwatch.GetTimestamp(), false);

    public UnitOutcome Execute(ref PackedReader payload, bool isReadOnly, Keyspace keys, PackedBuffer replies)
    {
        Begin(keys);
        (_isReadOnly, Flushed) = (isReadOnly, 0);
        if (payload.At == 0)
            _caller = default;
        var (start, written) = (keys.Save(), replies.Length);
        try
        {
            if (payload.At == 0 || payload.At == _prefetchedTo)
                Prefetch(payload);
            var unit = CommandUnit.Read(ref payload, ref _caller);
            (Database, IsResp3) = (unit.Database, unit.IsResp3);
            var reply = Run(unit.Kind, ref payload);
            if (keys.Overflows)
                throw new AbortException($"OOM {keys.OverflowReason}");
            if (Blocked is { } wait)
                return Suspend(wait, replies);
            var size = Bounded(reply.Size + PublishedBytes);
            Spend(size >> 12);
            replies.GetSpan((int)size);
            if (Flushed != 0 && _caller.IsKnown)
                Published.Add(new Bytes(ArgumentParser.FromNumber(Flushed)));
            CommandUnitReply.Write(replies, UnitStatus.Done, reply, unit.IsResp3, CollectionsMarshal.AsSpan(Published));
            LeaveQueue();
            return UnitOutcome.Done;
        }
        catch (Exception failure)
        {
            // Nothing has reached the committed map, so even a bug costs only this unit. Failing the replica instead would
            // send the same request on to each successor.
            keys.Rollback(start);
            replies.Length = written;
            if (failure is TooSlowException)
                return UnitOutcome.TooSlow;
            LeaveQueue();
            if (failure is OtherPartitionException other)
                CommandUnitReply.Write(replies, UnitStatus.OtherPartition, Reply.Integer(other.Partition), false, []);
            else
                CommandUnitReply.Write(
                    replies,
                    UnitStatus.Done,
                    Reply.Error(
                        failure is AbortException or ErrorReplyException
                            ? failure.Message
                            : $"ERR internal error: {failure.GetType().Name}: {failure.Message}"
                    ),
                    false,
                    []
                );
            return UnitOutcome.Last;
        }
        finally
        {
            _changes.Release();
            Aggregates.Reset();
            // An idle partition would keep its last request alive.
            if (payload.IsAtEnd)
            {
                _words.AsSpan().Clear();
                _caller = default;
            }
        }
    }

    public override Reply RunScript(Bytes source, ReadOnlySpan<Bytes> keys, ReadOnlySpan<Bytes> args, bool isReadOnly)
    {
        var (database, isResp3, body) = (Database, IsResp3, source);
        _admission.Begin(Shebang.Take(ref body), isReadOnly, Keys);
        (IsNested, IsInScript, IsResp3) = (true, true, false);
        var time = IsDetached ? Limits.ScriptTime : InlineScriptLimit - Stopwatch.GetElapsedTime(_turnStart);
        using var rented = Rent();
        using var run = IsDetached ? Limits.Scripts.Begin() : null;
        try
        {
            var limit = new RunLimit(time, Limits.Memory, run?.Killed ?? default);
            return (time > TimeSpan.Zero ? rented.Engine.Run(source, keys, args, this, limit) : null)
                ?? throw (
                    run is null ? new TooSlowException()
                    : run.Killed.IsCancellationRequested
                        ? new ErrorReplyException("ERR Script killed by user with SCRIPT KILL; it has changed nothing")
                    : new ErrorReplyException(
                        $"ERR the script takes longer than {time.TotalSeconds} s (failover.limits.script-time)"
                    )
                );
        }
        finally
        {
            (Database, IsResp3, IsInScript, _written) = (database, isResp3, false, null);
        }
    }

    /// <exception cref="ErrorReplyException">It has a syntax error.</exception>
    public void Compile(Bytes source)
    {
        using var rented = Rent();
        rented.Engine.Check(source);
    }

    Reply IScriptHost.Call(ReadOnlySpan<Bytes> words) =>
        CommandTable.Find(words[0]) is not { } spec || CommandTable.ArityOf(spec, words) is not { } arity
            ? Reply.Error("ERR Unknown Redis command called from script")
        : !CommandTable.Allows(arity, words.Length)
            ? Reply.Error("ERR Wrong number of args calling Redis command from script")
        : spec.Handler is null || spec.Has(Traits.NotInScripts)
            ? Reply.Error("ERR This Redis command is not allowed from script")
        : _admission.Admit(spec, Keys) ?? RunInScript(spec, words);

    /// <summary>Compiles the common paths, which would otherwise delay the first requests after a promotion.</summary>
    public void WarmUp()
    {
        var (units, keys) = (new PackedBuffer(), new Keyspace());
        foreach (
            var request in (string[])
                [
                    "SET|s|1|PX|9000",
                    "GET|s",
                    "HSET|h|f|v",
                    "LPUSH|l|v",
                    "RPOP|l",
                    "ZADD|z|1|m",
                    "EVAL|return redis.call('incr', KEYS[1])|1|s",
                ]
        )
            new CommandUnit(UnitKind.Command).WriteTo(units, [.. request.Split('|')]);
        var payload = new PackedReader(units.Written);
        while (
            !payload.IsAtEnd && Execute(ref payload, isReadOnly: false, keys, new PackedBuffer()) == UnitOutcome.Done
        ) { }
    }

    private Reply Run(UnitKind kind, ref PackedReader payload)
    {
        var words = CommandUnit.ReadWords(ref payload, _words);
        switch (kind)
        {
            case UnitKind.Command when !words.IsEmpty:
                return RunUnlessAbandoned(words);
            case UnitKind.Blocking when words.Length > 1:
                Ticket = Blocking.Ticket.Decode(words[0]);
                return RunUnlessAbandoned(words[1..]);
            case UnitKind.Configure:
                return Configure(words);
            case UnitKind.SlowLog when words is [var subcommand]:
                return SlowLog.Read(clears: subcommand.Is("RESET"u8));
            case UnitKind.Transaction when words.Length % 2 == 0:
                return Transact(words, ref payload);
            case UnitKind.Version when words is [var key]:
                return Reply.Integer(FindQualified(key).Version);
            case UnitKind.Watch when words is [var key]:
                return Reply.Integer(Watch(key));
            case UnitKind.FindScript when words is [var digest]:
                return Reply.BulkOrNull(ServerCommands.Source(Keys, digest));
            case UnitKind.AddScript when words is [var digest, var source]:
                RequireWritable();
                Keys.AddScript(digest, source);
                return Reply.Ok;
            case UnitKind.KillScripts:
                return Reply.Flag(Limits.Scripts.KillAll());
            case UnitKind.ClearScripts:
                RequireWritable();
                Keys.ClearScripts();
                return Reply.Ok;
            case UnitKind.Keys when words is [var pattern]:
                return ListTimed(pattern);
            case UnitKind.Flush when words is [var databases]:
                RequireWritable();
                Keys.Flush(new(databases.ToNumber()));
                return Reply.Ok;
            default:
                throw new InvalidDataException($"a malformed unit of kind {kind}");
        }
    }

    /// <summary>Transactions and scripts always run: they are atomic, and the client expects their other writes to happen.</summary>
    private Reply RunUnlessAbandoned(ReadOnlySpan<Bytes> words) =>
        Keys.IsAbandoned && CommandTable.Resolve(words).Has(Traits.Consumes)
            ? Reply.Error("ERR the command was not executed: the client closed the connection while it waited")
            : RunTimed(words);

    private UnitOutcome Suspend(Wait wait, PackedBuffer replies)
    {
        var encoded = wait.Encode();
        CommandUnitReply.Write(replies, UnitStatus.Blocked, Reply.Encoded(encoded), false, []);
        // It takes its place now, so that no later command overtakes it before its first poll.
        if (wait.Conditions[0].IsExclusive)
            Waiting?.Executed(wait.Ticket, Wait.Decode(encoded));
        return UnitOutcome.Last;
    }

    private void LeaveQueue()
    {
        if (Ticket is { } ticket)
            Waiting?.Executed(ticket, null);
    }

    private Reply Configure(ReadOnlySpan<Bytes> pairs)
    {
        if (!pairs.IsEmpty)
        {
            RequirePrimary();
            RequireWritable();
            Keys.Configure(Keys.Settings.With(pairs));
        }

        return Reply.Bulk(Keys.Settings.Encode());
    }

    private Reply RunTimed(ReadOnlySpan<Bytes> words)
    {
        if (!MayBeSlow())
            return Run(CommandTable.Resolve(words), words);
        var start = Stopwatch.GetTimestamp();
        var reply = Run(CommandTable.Resolve(words), words);
        LogIfSlow(start, words);
        return reply;
    }

    private Reply ListTimed(Bytes pattern)
    {
        var start = Stopwatch.GetTimestamp();
        var reply = KeyCommands.List(this, new Glob(pattern));
        if (MayBeSlow())
            LogIfSlow(start, ["KEYS", pattern]);
        return reply;
    }

    /// <summary>A slow command moves to a worker thread, so only a low threshold makes the event loop read the clock.</summary>
    private bool MayBeSlow() =>
        Keys.Settings.SlowMicroseconds is >= 0 and var threshold
        && (IsDetached || threshold <= InlineScriptLimit.TotalMicroseconds);

    private void LogIfSlow(long start, ReadOnlySpan<Bytes> words)
    {
        var duration = Stopwatch.GetElapsedTime(start);
        if (duration.TotalMicroseconds >= Keys.Settings.SlowMicroseconds)
            SlowLog.Add(words, _caller, UnixTicks, duration, Keys.Settings.SlowLogLength);
    }

    private void Prefetch(PackedReader ahead)
    {
        Span<uint> hashes = stackalloc uint[KeyTable.PrefetchedKeys];
        var count = 0;
        while (
            count < hashes.Length
            && !ahead.IsAtEnd
            && CommandUnit.Read(ref ahead) is { Kind: UnitKind.Command, Database: 0 }
            && ahead.ReadCount() is >= 2 and <= 8 and var words
            // SET usually does not read the key that it replaces.
            && !ahead.ReadText().Is("SET"u8)
        )
        {
            hashes[count++] = Bytes.HashOf(ahead.ReadText().Span);
            for (; words > 2; words--)
                ahead.ReadText();
        }

        _prefetchedTo = ahead.At;
        if (count > 2)
            Keys.Committed.Database(0)?.Prefetch(hashes[..count]);
    }

    /// <summary>It is never too slow, so it runs on the live map, where no write can commit between its two steps.</summary>
    private long Watch(Bytes key) =>
        FindQualified(key) is { Exists: true } item
            ? item.Version
            : (Keys.Committed.Watches ??= new(Limits.WatchSlots.Value, Random.Shared.NextInt64())).Watch(key);

    private bool IsUnchanged(Bytes key, long watched)
    {
        var item = FindQualified(key);
        if (item.Exists || !MissingKeyWatches.IsToken(watched))
            return item.Version == watched;
        Remote?.RequireAtCommit(key, watched);
        return Remote is not null || Keys.HasStayedMissing(key, watched);
    }

    private Reply Transact(ReadOnlySpan<Bytes> watched, ref PackedReader payload)
    {
        IsNested = true;
        var isValid = true;
        for (var i = 0; i < watched.Length; i += 2)
            isValid &= IsUnchanged(watched[i], watched[i + 1].ToNumber());
        var (replies, size, written) = (new List<Reply>(), 0L, default(HashSet<Bytes>));
        while (CommandUnit.ReadWords(ref payload, _words) is { IsEmpty: false } words)
        {
            if (!isValid)
                continue;
            var start = Keys.Save();
            replies.Add(RunTimed(words));
            Keys.Release(start, ref written);
            size = Bounded(size + replies[^1].Size);
        }

        return isValid ? Reply.Array(replies) : Reply.NullArray;
    }

    private Reply RunInScript(CommandSpec spec, ReadOnlySpan<Bytes> words)
    {
        var start = Keys.Save();
        var reply = Run(spec, words);
        Keys.Release(start, ref _written);
        return reply;
    }

    /// <summary>A command that fails changes nothing. The rest of its transaction continues, as in Redis.</summary>
    private Reply Run(CommandSpec spec, ReadOnlySpan<Bytes> words)
    {
        if (spec.Has(Traits.Writes))
            RequireWritable();
        BeginCommand(words.Length);
        var (start, published, database, flushed) = (Keys.Save(), Published.Count, Database, Flushed);
        var usesReserve = Keys.UsesReserve;
        try
        {
            Keys.UsesReserve |= spec.Has(Traits.Drains);
            var reply = (spec.Handler ?? throw Errors.Syntax)(this, words[1..]);
            if (Keys.HasChangedReserved(start))
                throw new ErrorReplyException("ERR the key holds the formation's own state, and is read-only");
            // Removing a member of a JSON object converts it to a hash, which may be larger.
            if (spec.Has(Traits.Frees) && Keys.MemoryDelta.Total > start.MemoryDelta.Total)
                Keys.MemoryDelta = start.MemoryDelta;
            // An entry must fit into one message to the followers.
            if (Keys.Effects.Length > Limits.BodyBytes / 2 * 3 || Keys.Allocated + PublishedBytes > Limits.ScriptBytes)
                throw new AbortException(Errors.TooMuch.Message);
            if (IsDetached)
                _changes.Grow(Keys.Effects.Length + Keys.Allocated + PublishedBytes);
            return reply;
        }
        catch (ErrorReplyException error)
        {
            Keys.Rollback(start);
            Published.RemoveRange(published, Published.Count - published);
            (Database, Flushed) = (database, flushed);
            // Throwing costs about as much as this many elements.
            Spend(20);
            return Reply.Error(error.Message);
        }
        finally
        {
            Keys.UsesReserve = usesReserve;
        }
    }

    private Rented Rent() =>
        new(
            !IsDetached ? _engine ??= new(Limits.ScriptBytes)
                : IdleEngines.TryDequeue(out var idle) ? idle
                : new(Limits.ScriptBytes),
            IsDetached
        );

    private long Bounded(long replyBytes) => replyBytes <= Limits.ReplyBytes ? replyBytes : throw ReplyTooLarge;

    /// <summary>A pipeline that was refused for lack of replicas is sent again as read-only, so that its reads succeed.</summary>
    private void RequireWritable()
    {
        if (_isReadOnly)
            throw new AbortException("NOREPLICAS fewer replicas are in sync than min-in-sync requires");
    }
}
