using System.Collections.Concurrent;
using Failover.Redis.Commands;
using Failover.Redis.Execution;
using Failover.Redis.Keys;
using Failover.Redis.Routing;
using Failover.Redis.Scripting;

namespace Failover.Redis.Server;

/// <summary><c>SCRIPT</c>. A loaded script is replicated to every partition; one that came with <c>EVAL</c> is cached on this node.</summary>
internal sealed class ScriptCommands
{
    private readonly IFormation _formation;
    private readonly UnitRouter _router;
    private readonly RedisLimits _limits;
    private readonly PubSub _pubSub;

    /// <summary>Clients send a script again after <c>NOSCRIPT</c>, so a full cache is simply cleared.</summary>
    private readonly long _maxCachedBytes;

    private static readonly Bytes Eval = "EVAL";
    private static readonly Bytes EvalReadOnly = "EVAL_RO";

    private readonly ConcurrentDictionary<Bytes, Bytes> _sources = new();
    private readonly ConcurrentDictionary<Bytes, Bytes> _digests = new();
    private long _cachedBytes;

    public ScriptCommands(IFormation formation, UnitRouter router, RedisLimits limits, PubSub pubSub)
    {
        (_formation, _router, _limits, _pubSub) = (formation, router, limits, pubSub);
        _maxCachedBytes = Math.Min(16 << 20, limits.ScriptBytes / 4);
        pubSub.ScriptsFlushed += Clear;
    }

    /// <summary>Caches the source of an <c>EVAL</c>, and turns an <c>EVALSHA</c> of a cached script into an <c>EVAL</c>.</summary>
    public ReadOnlySpan<Bytes> Prepare(CommandSpec spec, ReadOnlySpan<Bytes> request, Transaction transaction)
    {
        if (spec.Name is "EVALSHA" or "EVALSHA_RO")
        {
            var digest = ServerCommands.Normalize(request[1]);
            return _sources.TryGetValue(digest, out var source) || transaction.Scripts.TryGetValue(digest, out source)
                ? (Bytes[])[spec.Name == "EVALSHA" ? Eval : EvalReadOnly, source, .. request[2..]]
                : request;
        }

        if (
            _digests.ContainsKey(request[1])
            || !(ArgumentParser.TryNumber(request[2].Span) is >= 0 and var keys && keys <= request.Length - 3)
        )
            return request;
        if (transaction.IsOpen)
            transaction.AddScript(request[1]);
        else
            Cache(request[1]);
        return request;
    }

    public async Task<Reply> Run(Bytes[] args)
    {
        if (args[0].Is("LOAD"u8))
            return Reply.Bulk(await Load(args[1]));
        if (args[0].Is("EXISTS"u8))
            return await Exist(args[1..]);
        if (args[0].Is("KILL"u8))
            return await Kill();
        if (!KeyCommands.IsFlushMode(args.AsSpan(1)))
            return Reply.Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
        Clear();
        await Replicate(new CommandUnit(UnitKind.ClearScripts).Encode());
        return await _pubSub.FlushScriptsElsewhere()
            ? Reply.Ok
            : Reply.Error("ERR a node did not confirm the flush, and may still have cached scripts: try again");
    }

    /// <summary>Reaches every primary, because a client that is not in cluster mode cannot tell which node runs its script.</summary>
    private async Task<Reply> Kill()
    {
        var (wasRunning, unit) = (_limits.Scripts.KillAll(), new CommandUnit(UnitKind.KillScripts).Encode());
        await _router.Joined();
        foreach (var some in (await _formation.OwnPartitions()).Chunk(Pipeline.MaxFanOut))
        {
            var replies = await Task.WhenAll(some.Select(partition => _router.Run(unit, partition, writes: false)));
            wasRunning |= replies.Any(reply => reply.Body.Span.StartsWith(":1"u8));
        }

        return wasRunning ? Reply.Ok : Reply.Error("NOTBUSY No scripts in execution right now.");
    }

    private async Task<Bytes> Load(Bytes source)
    {
        Compile(source);
        var digest = Cache(source);
        try
        {
            await Replicate(new CommandUnit(UnitKind.AddScript).Encode(digest, source));
            if (_digests.TryRemove(source, out _))
                _sources.TryRemove(digest, out _);
        }
        catch (ErrorReplyException refusal) when (refusal.Message.Split(' ')[0] is "OOM" or "NOREPLICAS" or "READONLY")
        {
            // It stays cached on this node: the client may need it to release a lock or to free memory.
        }

        return digest;
    }

    /// <summary>Each digest may be a request to a primary, whose queue other clients need too.</summary>
    private async Task<Reply> Exist(Bytes[] digests)
    {
        var replies = new List<Reply>();
        foreach (var some in digests.Chunk(Pipeline.MaxFanOut))
            replies.AddRange(await Task.WhenAll(some.Select(Exists)));
        return Reply.Array(replies);
    }

    private async Task<Reply> Exists(Bytes digest)
    {
        if (!_sources.TryGetValue(ServerCommands.Normalize(digest), out var source))
            return Reply.Flag(await _router.FindScript(digest) is not null);
        try
        {
            Compile(source);
            return Reply.Flag(true);
        }
        catch (ErrorReplyException)
        {
            return Reply.Flag(false);
        }
    }

    private void Compile(Bytes source) => new RedisExecutor(_limits) { IsDetached = true }.Compile(source);

    private async Task Replicate(Bytes unit)
    {
        await _router.Joined();
        await _router.OnEach(await _formation.AllPartitions(), unit, writes: true);
    }

    public Bytes Cache(Bytes source)
    {
        if (_digests.TryGetValue(source, out var digest) && _sources.ContainsKey(digest))
            return digest;
        if (Interlocked.Add(ref _cachedBytes, source.Length + 300) > _maxCachedBytes)
            Clear();
        (digest, source) = (ScriptEngine.Sha(source), new Bytes(source.Span.ToArray()));
        _sources[digest] = source;
        return _digests[source] = digest;
    }

    /// <summary>Empties this node's cache. Any thread may call it.</summary>
    public void Clear()
    {
        _sources.Clear();
        _digests.Clear();
        Volatile.Write(ref _cachedBytes, 0);
    }
}
