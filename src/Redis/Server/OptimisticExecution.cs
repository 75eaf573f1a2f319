using Failover.Core.Store.Records;
using Failover.Redis.Commands;
using Failover.Redis.Execution;
using Failover.Redis.Routing;

namespace Failover.Redis.Server;

/// <summary>
/// Executes a unit on the client's node, against copies of the keys that it reads, and commits it with a version check. This
/// serves units that no single partition can execute.
/// </summary>
/// <remarks>
/// The copies are JSON, which cannot stand for a list, set, sorted set or stream. Such a key has its type and no content here, so a
/// unit can find it and delete it, but not read or change it.
/// </remarks>
internal sealed class OptimisticExecution(
    IFormation formation,
    RedisExecutor executor,
    Func<Bytes, Task<string>> typeOf,
    TimeProvider time
) : IRemoteKeys
{
    /// <summary>After this many runs, keys are fetched on demand: each one may depend on the one before.</summary>
    private const int SpeculativeRuns = 6;

    private readonly Dictionary<Bytes, StoredValue?> _read = [];
    private readonly Dictionary<Bytes, long> _tokens = [];
    private readonly HashSet<Bytes> _missing = [];
    private readonly Dictionary<(int Database, Glob Pattern), List<Bytes>?> _listed = [];
    private readonly Keyspace _keys = new();
    private readonly int _firstSeed = Random.Shared.Next();
    private StoredMap _map = new();
    private int _seed;
    private int _runs;

    int IRemoteKeys.Seed => _seed++;

    public string Unsupported =>
        "CROSSSLOT lists, sets, sorted sets and streams need all keys of the request in one partition"
        + (_listed.Count > 0 ? ", and their {tag} before any wildcard of a KEYS or SCAN pattern" : "");

    /// <param name="findScript">Fetches the source of a digest.</param>
    public async Task<CommandUnitReply> Run(Bytes unit, Func<Bytes, Task<Bytes?>> findScript)
    {
        var scripts = new StoredMap();
        foreach (var command in Parse(unit))
        {
            if (
                command is [var name, var digest, ..]
                && (name.Is("EVALSHA"u8) || name.Is("EVALSHA_RO"u8))
                && await findScript(digest) is { } source
            )
                scripts.AddScript(ServerCommands.Normalize(digest), source);
        }

        executor.Remote = this;
        for (var started = time.GetTimestamp(); time.GetElapsedTime(started) < TimeSpan.FromSeconds(30); )
        {
            (_map, _runs) = (scripts.Copy(), 0);
            _read.Clear();
            _listed.Clear();
            CommandUnitReply reply;
            do
            {
                reply = await Task.Run(() => Attempt(unit));
            } while (await FetchMissing());

            // A transaction without changes still proves that the reads belong to one moment.
            var isDone = _keys.Changed.Count + _tokens.Count == 0 && (_read.Count < 2 || !executor.IsNested);
            if (isDone || await formation.Write(await Task.Run(Changes)) is not CommandResult.VersionMismatch mismatch)
                return reply;
            if (MissingKeyWatches.IsToken(mismatch.Actual))
                return CommandUnitReply.Of(Reply.NullArray, executor.IsResp3);
        }

        throw new ErrorReplyException("TRYAGAIN other clients keep changing these keys");
    }

    void IRemoteKeys.Load(Bytes name)
    {
        if (_read.ContainsKey(name))
            return;
        if (_runs <= SpeculativeRuns)
            _missing.Add(name);
        else
            Keep(name, Fetch(name).GetAwaiter().GetResult());
    }

    void IRemoteKeys.RequireAtCommit(Bytes name, long token) => _tokens[name] = token;

    IEnumerable<Bytes> IRemoteKeys.List(int database, Glob pattern) =>
        _listed.TryAdd((database, pattern), null) ? [] : _listed[(database, pattern)] ?? [];

    private static List<Bytes[]> Parse(Bytes unit)
    {
        var reader = new PackedReader(unit.Memory);
        CommandUnit.Read(ref reader);
        List<Bytes[]> commands = [];
        while (!reader.IsAtEnd)
            commands.Add([.. CommandUnit.ReadWords(ref reader, [])]);
        return commands;
    }

    private CommandUnitReply Attempt(Bytes unit)
    {
        (_seed, _runs) = (_firstSeed, _runs + 1);
        _tokens.Clear();
        _keys.Open(_map, now: 0);
        _keys.UnixOffset = (time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks;
        var payload = new PackedReader(unit.Memory);
        var replies = new PackedBuffer();
        executor.Execute(ref payload, isReadOnly: false, _keys, replies);
        ReadOnlyMemory<byte> written = replies.Written;
        return CommandUnitReply.Take(ref written);
    }

    private async Task<bool> FetchMissing()
    {
        var searches = _listed.Where(search => search.Value is null).Select(search => search.Key).ToArray();
        foreach (var search in searches)
            _listed[search] = await formation.Matching(
                await formation.AllPartitions(),
                search.Database,
                search.Pattern,
                executor.Limits.ReplyBytes
            );
        var chunks = _missing.Chunk(256).ToArray();
        _missing.Clear();
        foreach (var keys in chunks)
        {
            var values = await Task.WhenAll(keys.Select(Fetch)).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            foreach (var (key, value) in keys.Zip(values))
                Keep(key, value);
        }

        return searches.Length + chunks.Length > 0;
    }

    private async Task<(StoredValue? Value, RecordType? Type)> Fetch(Bytes key)
    {
        var value = await formation.Read(key);
        var mayBeCollection = value is { Json.Span: [(byte)'[' or (byte)'{', ..] };
        return (value, mayBeCollection ? DataType.Named(await typeOf(key)) as RecordType : null);
    }

    private void Keep(Bytes key, (StoredValue? Value, RecordType? Type) fetched)
    {
        _read[key] = fetched.Value;
        if (fetched is ({ } collection, { } type))
            _map.Set(new Item(key, new Value(type, default), collection.Version, collection.Ttl.Ticks));
        else if (fetched.Value is { } found)
            _map.Set(key, found);
    }

    private Command Changes()
    {
        ImmutableArray<KeyChange> changes = [.. _keys.Changed.Select(change => Change(change.Key, change.Value))];
        if (changes.Sum(change => change.Key.Length + (change.Value?.Length ?? 0L)) > executor.Limits.BodyBytes)
            throw Errors.TooMuch;
        return new Command.Transaction(
            [
                .. _read.Select(read =>
                    KeyValuePair.Create(read.Key, read.Value?.Version ?? _tokens.GetValueOrDefault(read.Key))
                ),
            ],
            changes
        );
    }

    private KeyChange Change(Bytes key, Item item)
    {
        if (!item.Exists)
            return new KeyChange(key, null);
        if (item.Value.Type is RecordType)
            throw new ErrorReplyException(Unsupported);
        var ttl = new TimeSpan(item.Deadline);
        return new KeyChange(
            key,
            item.Value.ToJson(),
            ttl == _read.GetValueOrDefault(key)?.Ttl ? TimeToLive.KeepTtl(ttl) : TimeToLive.Reset(ttl)
        );
    }
}
