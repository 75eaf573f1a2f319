using Failover.Core.Store;

namespace Failover.Node.Redis;

/// <summary>The map as commands see it that are carried out together: what was read of it, and over that what they have changed.</summary>
/// <param name="read">The keys that were read; null: absent.</param>
/// <param name="listed">The names of keys that were looked for.</param>
internal sealed class Draft(
    IReadOnlyDictionary<string, StoredValue?> read,
    IReadOnlyDictionary<KeySearch, List<byte[]>> listed,
    HttpSettings limits
)
{
    public ImmutableDictionary<string, DraftValue> Changes { get; private set; } =
        ImmutableDictionary<string, DraftValue>.Empty;

    /// <summary>The messages that are published once the changes are written.</summary>
    public ImmutableList<(byte[] Channel, byte[] Message)> Published { get; set; } = [];

    /// <summary>A key that a command asked for and that must be read first. Its answer is worth nothing yet.</summary>
    public HashSet<string> Missing { get; } = [];

    /// <summary>The same for names of keys.</summary>
    public HashSet<KeySearch> Unlisted { get; } = [];

    /// <summary>For random numbers. They are the same when the commands run again, and so are the keys that are named after them.</summary>
    public required int Seed { get; set; }

    /// <summary>Whether all that was read must have been so at one moment.</summary>
    public bool ReadsTogether { get; set; }

    /// <summary>Which of Redis' databases its keys are in.</summary>
    public int Database { get; set; }

    public required DateTimeOffset Now { get; init; }

    public long LongestValue => limits.ValueBytes;

    /// <summary>A value that is set here stays until it is deleted.</summary>
    /// <exception cref="ErrorReplyException">It is no key, or the key or the value is too long, or the value is a hash.</exception>
    public byte[]? this[byte[] key]
    {
        get =>
            Find(key).Json is not { } json ? null
            : HashValue.IsHash(json) ? throw WrongType
            : JsonBytes.FromJson(json);
        set => Set(key, value, default);
    }

    /// <returns>Zero: there is no such key, or it stays until it is deleted.</returns>
    public TimeSpan TtlOf(byte[] key) => Find(key).Ttl;

    /// <summary>For a change that lets the key's time go on. A time that was set here begins with the write.</summary>
    public TimeSpan SameTtlOf(byte[] key) =>
        Changes.TryGetValue(NameOf(key, Database, limits), out var changed)
            ? changed.Ttl
            : TimeToLive.GoingOn(TtlOf(key));

    public bool Has(byte[] key) => Find(key).Json is not null;

    /// <summary>The keys of this database that fit a pattern. One that another client adds meanwhile may be missing.</summary>
    public IEnumerable<byte[]> Matching(byte[] pattern)
    {
        var search = new KeySearch(Database, new Bytes(pattern));
        if (!listed.TryGetValue(search, out var found))
            Unlisted.Add(search);
        var added =
            from change in Changes
            let key = new Bytes(change.Key)
            where change.Value.Json is not null && KeyList.DatabaseOf(key.Span) == Database
            select key.Span[KeyList.PrefixOf(Database).Length..].ToArray();
        return
        [
            .. (found ?? []).Where(key => !Changes.ContainsKey(NameOf(key, Database, limits))),
            .. added.Where(Glob.Parse(pattern).Matches),
        ];
    }

    /// <returns>Empty if there is no such key.</returns>
    /// <exception cref="ErrorReplyException">It is no hash.</exception>
    public OrderedDictionary<string, Bytes> HashOf(byte[] key) =>
        Find(key).Json is { } json ? HashValue.Parse(json) ?? throw WrongType : [];

    /// <summary>Its time to live goes on. A hash without fields is none.</summary>
    public void SetHash(byte[] key, OrderedDictionary<string, Bytes> fields)
    {
        var json = fields.Count == 0 ? default(Bytes?) : HashValue.ToJson(fields);
        // What is no text takes a third more as base64.
        if (json?.Length > 2 * limits.ValueBytes)
            throw TooLarge;
        Change(key, json is null ? default : new DraftValue(json, SameTtlOf(key)));
    }

    public void Set(byte[] key, byte[]? value, TimeSpan ttl)
    {
        if (value?.Length > limits.ValueBytes)
            throw TooLarge;
        Change(key, value is null ? default : new DraftValue(JsonBytes.ToJson(value), ttl));
    }

    /// <returns>With a time to live that begins anew where it is given to another key.</returns>
    public DraftValue Find(byte[] key)
    {
        var name = NameOf(key, Database, limits);
        if (Changes.TryGetValue(name, out var changed))
            return changed with { Ttl = TimeToLive.Anew(changed.Ttl) };
        if (!read.TryGetValue(name, out var stored))
            Missing.Add(name);
        return stored is { } known ? new DraftValue(known.Json, TimeToLive.Anew(known.Ttl)) : default;
    }

    public void Change(byte[] key, DraftValue value) => Changes = Changes.SetItem(NameOf(key, Database, limits), value);

    /// <summary>A command that fails has changed nothing. The others of its transaction go on, as in Redis.</summary>
    public Reply Try(Func<Draft, Reply> command)
    {
        var (changes, published, database) = (Changes, Published, Database);
        try
        {
            return command(this);
        }
        catch (ErrorReplyException wrong)
        {
            (Changes, Published, Database) = (changes, published, database);
            return Reply.Error(wrong.Message);
        }
    }

    /// <exception cref="ErrorReplyException">It is no key, or too long.</exception>
    public static string NameOf(byte[] key, int database, HttpSettings limits) =>
        key.Length == 0 ? throw new ErrorReplyException("ERR the key is empty")
        : key.Length > limits.KeyBytes ? throw new ErrorReplyException("ERR the key is too long (failover.limits.key)")
        : KeyList.KeyIn(database, key).ToString();

    public static ErrorReplyException WrongType =>
        new("WRONGTYPE Operation against a key holding the wrong kind of value");

    private static ErrorReplyException TooLarge => new("ERR the value is too large (failover.limits.value)");
}

internal readonly record struct KeySearch(int Database, Bytes Pattern);

/// <param name="Json">Null: there is no such key.</param>
/// <param name="Ttl">See <see cref="StoredValue.Ttl"/>.</param>
internal readonly record struct DraftValue(Bytes? Json, TimeSpan Ttl);
