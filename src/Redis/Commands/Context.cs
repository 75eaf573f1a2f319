using Failover.Redis.Blocking;

namespace Failover.Redis.Commands;

/// <summary>The environment of the commands of one unit: a command, a transaction or a script.</summary>
internal abstract class Context(RedisLimits limits)
{
    /// <summary>A unit that handles more elements moves to a worker thread.</summary>
    private const int MaxInlineWork = 2_000;

    private long _work;
    private long _replyBytes;

    public RedisLimits Limits => limits;
    public Keyspace Keys { get; private set; } = new();
    public int Database { get; set; }
    public int Partition { get; init; }
    public int Partitions { get; set; } = 1;

    /// <summary>It runs on a worker thread, so nothing is too slow.</summary>
    public bool IsDetached { get; init; }

    /// <summary>The elements that the current unit has handled.</summary>
    protected long Work => _work;

    /// <summary>The command is part of a transaction or a script.</summary>
    public bool IsNested { get; protected set; }

    public bool IsInScript { get; protected set; }

    /// <summary>Set when the keys are fetched from their primaries instead of being local.</summary>
    public IRemoteKeys? Remote { get; set; }

    /// <summary>Alternating channels and messages, which the client's node publishes after the commit.</summary>
    public List<Bytes> Published { get; } = [];

    public long PublishedBytes { get; set; }

    /// <summary>The bits of the <see cref="DatabaseSet"/> that the unit has flushed. The client's node records it after the commit.</summary>
    public long Flushed { get; set; }

    /// <summary>Counts a channel's subscribers on all nodes.</summary>
    public Func<Bytes, int> Subscribers { get; init; } = _ => 0;

    /// <summary>Null away from the event loop, where a blocking command does not wait for its turn.</summary>
    public WaitQueues? Waiting { get; init; }

    public long UnixTicks => Keys.Now + Keys.UnixOffset;
    public long UnixMilliseconds => UnixTicks / TimeSpan.TicksPerMillisecond;

    /// <summary>The shape of some replies depends on it. Scripts get RESP2.</summary>
    public bool IsResp3 { get; protected set; }

    /// <summary>Set for a command that may block.</summary>
    protected Ticket? Ticket { get; set; }

    /// <summary>Set if it has found nothing.</summary>
    protected Wait? Blocked { get; private set; }

    /// <summary>Validates a key, and returns its name in the map.</summary>
    public Bytes Key(Bytes key) => Own(KeyIn(Database, key));

    public Item Find(Bytes key) => FindQualified(KeyIn(Database, key));

    /// <summary>A key over the limit is valid if it exists, because it may have been stored before the limit was lowered.</summary>
    public Bytes KeyIn(int database, Bytes key)
    {
        var name = RedisLimits.KeyIn(database, key);
        return key.Length <= limits.KeyBytes || FindQualified(name).Exists || Keys.Committed.ItemOf(name).Exists
            ? name
            : throw Errors.KeyTooLong;
    }

    public Item FindQualified(Bytes name)
    {
        if (Remote is not null && !Keys.Changed.ContainsKey(name))
            Remote.Load(name);
        return Keys.Find(Own(name));
    }

    public Bytes Checked(Bytes value)
    {
        CheckLength(value.Length);
        return value;
    }

    public void CheckLength(long valueBytes)
    {
        if (valueBytes > limits.ValueBytes)
            throw new ErrorReplyException("ERR the value is too large (failover.limits.value)");
    }

    /// <summary>Accounts for an element of an aggregate reply while it is built: reading a JSON value copies it.</summary>
    public Reply Counted(Reply element) =>
        (_replyBytes += element.Size) <= limits.ReplyBytes ? element : throw ReplyTooLarge;

    /// <summary>Announces a reply of this many elements, before building it.</summary>
    /// <param name="work">By default, one for each element.</param>
    public void Expect(long elements, long? work = null)
    {
        if (elements > limits.ReplyBytes / Reply.Null.Size)
            throw ReplyTooLarge;
        Spend(work ?? elements);
    }

    /// <summary>Whether the command may take from a key, and still leaves something for each command that blocked before it.</summary>
    /// <param name="count">The elements that one such command takes.</param>
    public bool MayTake(in Condition condition, long elements, long count) =>
        elements > 0
        && (Ticket is not { } ticket || Waiting?.MayTake(ticket, condition, ((elements - 1) / count) + 1) != false);

    /// <summary>Discards the command's reply and lets it wait, if it may.</summary>
    /// <param name="retry">See <see cref="Wait.Retry"/>.</param>
    public void Block(long milliseconds, Condition[] conditions, params Bytes[] retry)
    {
        if (Ticket is { } ticket)
            Blocked = new(
                ticket with
                {
                    Order = Math.Min(ticket.Order, Keys.Version),
                },
                milliseconds,
                conditions,
                retry
            );
    }

    /// <summary>Fails the unit if it runs on the client's node, against copies of its keys.</summary>
    public void RequirePrimary()
    {
        if (Remote is not null)
            throw new AbortException(Remote.Unsupported);
    }

    /// <summary>Announces work on this many elements, before doing it.</summary>
    public void Spend(long elements)
    {
        if ((_work += elements) > MaxInlineWork && !IsDetached)
            throw new TooSlowException();
    }

    /// <summary>The selected database's matching keys, including the unit's own changes.</summary>
    public List<Bytes> Matching(Glob pattern)
    {
        if (Partitions > 1)
            Own(pattern.TaggedPrefix ?? throw new OtherPartitionException(-1));
        var keys = MatchingInPartition(pattern);
        return
        [
            .. Remote is null
                ? keys
                : keys.Union(
                    Remote
                        .List(Database, pattern)
                        .Where(key => !Keys.Changed.ContainsKey(Own(Databases.Qualify(Database, key))))
                ),
        ];
    }

    /// <summary>This partition's share of <see cref="Matching"/>.</summary>
    public IEnumerable<Bytes> MatchingInPartition(Glob pattern)
    {
        Spend(
            ((Keys.Committed.Database(Database)?.Count ?? 0) + Keys.Changed.Count)
                * (1L + (pattern.Pattern.Length / 32))
        );
        return Keys.NamesIn(Database, key => pattern.Matches(Databases.PlainName(key).Span))
            .Select(Databases.PlainName);
    }

    public abstract Reply RunScript(Bytes source, ReadOnlySpan<Bytes> keys, ReadOnlySpan<Bytes> args, bool isReadOnly);

    public ErrorReplyException ReplyTooLarge => new($"ERR the reply is larger than {limits.ReplyBytes >> 20} MiB");

    protected void BeginCommand(int words)
    {
        _replyBytes = 0;
        Spend(words / 2);
    }

    protected void Begin(Keyspace keys)
    {
        (Keys, _work, IsNested, IsInScript, Ticket, Blocked) = (keys, 0, false, false, null, null);
        Published.Clear();
        PublishedBytes = 0;
    }

    private Bytes Own(Bytes name) =>
        HashSlot.PartitionOf(name, Partitions).Value is var owner && owner == Partition
            ? name
            : throw new OtherPartitionException(owner);
}

internal interface IRemoteKeys
{
    /// <summary>Seeds random numbers, so that a repeated run asks for the same keys.</summary>
    int Seed { get; }

    /// <summary>The error for a command that only a primary can execute.</summary>
    string Unsupported { get; }

    /// <summary>Puts a key into the committed map, or notes that the unit must run again with it.</summary>
    void Load(Bytes name);

    /// <summary>Only the primary can validate the token of a watched missing key.</summary>
    void RequireAtCommit(Bytes name, long token);

    IEnumerable<Bytes> List(int database, Glob pattern);
}

/// <summary>Fails a whole unit. A script cannot catch it.</summary>
internal sealed class AbortException(string error) : Exception(error);

/// <summary>The unit must run on a worker thread.</summary>
internal sealed class TooSlowException : Exception;

/// <param name="partition">The key's partition; -1 if the unit needs all of them.</param>
internal sealed class OtherPartitionException(int partition) : Exception
{
    public int Partition => partition;
}
