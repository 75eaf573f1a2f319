using Failover.Core.Store;
using Failover.Node.Routing;

namespace Failover.Node.Redis;

/// <summary>Carries out commands on keys: all that are given together, or none. Also <c>MULTI</c> and <c>WATCH</c>.</summary>
/// <remarks>
/// The commands run here, on the values that were read from the map. Their changes are one write that is carried out only if nothing that they have
/// read has changed meanwhile; otherwise they run again. A write that is sent again after a failover gets its first answer.
/// </remarks>
internal sealed class Transactions(
    INodeService node,
    MapReader map,
    HttpSettings limits,
    PubSub news,
    TimeProvider time
)
{
    private const int ReadAtOnce = 1000;
    private const int RunsWithClock = 4;

    /// <returns>Null if it is no such command.</returns>
    public async Task<Reply?> Run(string name, byte[][] args, RedisClient client)
    {
        switch (name, args)
        {
            case ("MULTI", []):
                if (client.Queue is not null)
                    return Reply.Error("ERR MULTI calls can not be nested");
                client.Queue = [];
                return Reply.Ok;
            case ("WATCH", [_, ..]):
                if (client.Queue is not null)
                    return Reply.Error("ERR WATCH inside MULTI is not allowed");
                foreach (var key in args.Select(key => Draft.NameOf(key, client.Database, limits)))
                    client.Watched.TryAdd(key, VersionOf(await map.Read(key, client)));
                return Reply.Ok;
            case ("UNWATCH", []) when client.Queue is null:
                client.Watched.Clear();
                return Reply.Ok;
            case ("DISCARD", []) when client.Queue is not null:
                client.EndTransaction();
                return Reply.Ok;
            case ("EXEC", []) when client.Queue is { } queue:
                var (watched, isBroken) = (client.Watched.ToImmutableDictionary(), client.HasBrokenQueue);
                client.EndTransaction();
                if (isBroken)
                    return Reply.Error("EXECABORT Transaction discarded because of previous errors.");
                return await Run(queue, watched, client) is { } replies ? Reply.Array(replies) : Reply.NullArray;
            case ("EXEC" or "DISCARD", []):
                return Reply.Error($"ERR {name} without MULTI");
            default:
                return null;
        }
    }

    /// <returns>An answer for each command; null if a watched key was changed.</returns>
    public async Task<Reply[]?> Run(
        IReadOnlyList<Func<Draft, Reply>> commands,
        IReadOnlyDictionary<string, long> watched,
        RedisClient client
    )
    {
        var read = new Dictionary<string, StoredValue?>();
        IEnumerable<string> missing = watched.Keys;
        var listed = new Dictionary<KeySearch, List<byte[]>>();
        var (seed, now, runs) = (Random.Shared.Next(), default(DateTimeOffset), 0);
        while (true)
        {
            foreach (var some in missing.Chunk(ReadAtOnce))
            {
                foreach (
                    var (key, value) in await Task.WhenAll(some.Select(async key => (key, await map.Read(key, client))))
                )
                    read[key] = value;
            }

            if (watched.Any(key => VersionOf(read[key.Key]) != key.Value))
                return null;

            // After some runs the clock stands still: a script that names a key after the time would never have read all that it needs.
            if (++runs <= RunsWithClock)
                now = time.GetUtcNow();
            var draft = new Draft(read, listed, limits)
            {
                Database = client.Database,
                Now = now,
                Seed = seed,
                ReadsTogether = commands.Count > 1,
            };
            var replies = commands.Select(draft.Try).ToArray();
            missing = draft.Missing;
            foreach (var search in draft.Unlisted)
                listed[search] = await map.List(search, client);
            if (draft.Missing.Count + draft.Unlisted.Count > 0)
                continue;
            // A write of nothing finds out whether what was read is still so.
            var isRead = draft.Changes.IsEmpty && (read.Count < 2 || !draft.ReadsTogether);
            if (isRead || await Write(read, draft.Changes, client))
                return await End(draft, replies, client);
            read.Clear();
            listed.Clear();
            runs = 0;
            missing = watched.Keys;
        }
    }

    /// <summary>Without reading first: of many clients that count together, only one would find its number unchanged.</summary>
    public async Task<Reply> Add(byte[] key, long amount, RedisClient client)
    {
        var name = Draft.NameOf(key, client.Database, limits);
        if (await Write(new Command.Add(name, amount), client) is CommandResult.Added added)
            return Reply.Integer(added.Sum);
        // As a command on what is there it says what is wrong, or succeeds if that has changed meanwhile.
        var command = KeyCommands.Find("INCRBY", [key, RedisValue.FromNumber(amount)])!;
        return (await Run([command], ImmutableDictionary<string, long>.Empty, client))![0];
    }

    /// <summary>All of one partition.</summary>
    public Task Delete(IEnumerable<string> keys, RedisClient client) =>
        Write(new Command.Transaction([], [.. keys.Select(key => new KeyChange(key, null))]), client);

    private static long VersionOf(StoredValue? stored) => stored?.Version ?? 0;

    /// <summary>The changes are written: now comes the work that follows from them, or that has nothing to do with keys.</summary>
    private async Task<Reply[]> End(Draft draft, Reply[] replies, RedisClient client)
    {
        foreach (var (channel, message) in draft.Published)
            news.Publish(channel, message);
        for (var i = 0; i < replies.Length; i++)
        {
            if (replies[i].Later is { } later)
                replies[i] = await later();
        }

        client.Database = draft.Database;
        return replies;
    }

    /// <returns>False if something that was read has changed: then nothing was written.</returns>
    private async Task<bool> Write(
        Dictionary<string, StoredValue?> read,
        ImmutableDictionary<string, DraftValue> changes,
        RedisClient client
    )
    {
        if (changes.Sum(c => c.Key.Length + (c.Value.Json?.Length ?? 0L)) > limits.BodyBytes)
            throw new ErrorReplyException("ERR too much at once (failover.limits.body)");
        return await Write(CommandOf(read, changes), client) is not CommandResult.VersionMismatch;
    }

    private async Task<CommandResult> Write(Command command, RedisClient client)
    {
        var written = await node.Write(command, session: null, limits.RequestTimeout, client.Left);
        return written.Refusal is { } refusal
            ? throw new ErrorReplyException($"{KindOf(refusal)} {refusal.Detail}")
            : written.Value!.Result;
    }

    private static Command CommandOf(
        Dictionary<string, StoredValue?> read,
        ImmutableDictionary<string, DraftValue> changes
    ) =>
        changes.ToArray() is [(var key, { Json: { } value, Ttl: var ttl })] && read.Keys.All(other => other == key)
            ? new Command.Put(key, value, read.Count == 0 ? null : VersionOf(read[key]), ttl)
            : new Command.Transaction(
                [.. read.Select(r => KeyValuePair.Create<Bytes, long>(r.Key, VersionOf(r.Value)))],
                [.. changes.Select(c => new KeyChange(c.Key, c.Value.Json, c.Value.Ttl))]
            );

    /// <summary>
    /// Redis' own words where it has some. Never <c>TRYAGAIN</c>: some clients do so by themselves, and a write that nobody
    /// answered in time may have been carried out.
    /// </summary>
    public static string KindOf(Refusal refusal) =>
        refusal.Reason switch
        {
            RefusalReason.NotEnoughReplicas => "NOREPLICAS",
            RefusalReason.Conflict => "CROSSSLOT",
            RefusalReason.StandbySite => "READONLY",
            RefusalReason.Full => "OOM",
            _ => "ERR",
        };
}
