using Failover.Core.Store.Pages;

namespace Failover.Core.Store;

/// <summary>The numbers are part of format 6.</summary>
internal enum EffectKind : byte
{
    /// <summary>Key, type, value, deadline.</summary>
    Set = 0,

    /// <summary>Key, type, value. Keeps the deadline.</summary>
    Replace = 1,

    /// <summary>Key, type, operation, arguments. Keeps the deadline.</summary>
    Edit = 2,

    /// <summary>Key, deadline.</summary>
    Deadline = 3,
    Delete = 4,

    /// <summary>A deletion because the deadline has passed.</summary>
    Expire = 5,

    /// <summary>Key, source key. Copies the deadline too.</summary>
    Copy = 6,

    /// <summary>Digest, source.</summary>
    AddScript = 7,
    ClearScripts = 8,
    WallOffset = 9,

    /// <summary>In snapshots: the version of the items that follow.</summary>
    Version = 10,

    /// <summary>In snapshots: the replicated clock.</summary>
    Time = 11,

    /// <summary>Encoded <see cref="StoreSettings"/>.</summary>
    Settings = 12,

    /// <summary>Key, event name. A keyspace notification, which changes nothing.</summary>
    Event = 13,

    /// <summary>A <see cref="DatabaseSet"/> to empty. It needs protocol level 5, and must be the only key change in its entry.</summary>
    Flush = 14,
}

/// <summary>One deterministic change of a map. Log entries and snapshots are sequences of effects.</summary>
/// <param name="Number">A deadline, an edit's operation, an offset, a version, a time or a set of databases.</param>
internal readonly record struct Effect(
    EffectKind Kind,
    Bytes Key = default,
    long Number = 0,
    Bytes Operand = default,
    byte Type = 0,
    Bytes[]? Arguments = null
)
{
    public bool ChangesKey => Kind <= EffectKind.Copy;

    /// <exception cref="InvalidDataException">It is truncated or of an unknown kind.</exception>
    public static Effect Read(ref PackedReader reader)
    {
        var kind = (EffectKind)reader.ReadByte();
        if (kind > EffectKind.Flush)
            throw Unknown(kind);
        var key = HasKey(kind) ? reader.ReadText() : default;
        var type = kind <= EffectKind.Edit ? DataType.Of(reader.ReadByte()).Tag : default;
        var operand = HasOperand(kind) ? reader.ReadText() : default;
        var number = HasNumber(kind) ? reader.ReadNumber() : 0;
        var arguments = kind == EffectKind.Edit ? new Bytes[reader.ReadCount()] : null;
        for (var i = 0; i < arguments?.Length; i++)
            arguments[i] = reader.ReadText();
        return new Effect(kind, key, number, operand, type, arguments);
    }

    public static List<Effect> ReadAll(Bytes effects)
    {
        var all = new List<Effect>();
        for (var reader = new PackedReader(effects.Memory); !reader.IsAtEnd; )
            all.Add(Read(ref reader));
        return all;
    }

    public void WriteTo(PackedBuffer buffer)
    {
        buffer.Write((byte)Kind);
        if (HasKey(Kind))
            buffer.Write(Key);
        if (Kind <= EffectKind.Edit)
            buffer.Write(Type);
        if (HasOperand(Kind))
            buffer.Write(Operand);
        if (HasNumber(Kind))
            buffer.Write(Number);
        if (Arguments is null)
            return;
        buffer.Write((long)Arguments.Length);
        foreach (var argument in Arguments)
            buffer.Write(argument);
    }

    /// <returns>The key's item, borrowed from the map, without a value if it was deleted; the default if no key changed.</returns>
    public Item ApplyTo(StoredMap map, long version)
    {
        switch (Kind)
        {
            case EffectKind.Set:
                return map.Set(Result(default, version));
            case EffectKind.Deadline when map.SetDeadline(Key, Number, version) is { Exists: true } changed:
                return changed;
            case EffectKind.AddScript:
                map.AddScript(Key, Operand);
                return default;
            case EffectKind.ClearScripts:
                map.ClearScripts();
                return default;
            case EffectKind.WallOffset:
                map.WallOffset = Number;
                return default;
            case EffectKind.Time:
                map.Time = Number;
                return default;
            case EffectKind.Settings:
                map.Settings = StoreSettings.Decode(Operand);
                return default;
            case EffectKind.Flush:
                map.Release(map.Flush(new(Number)));
                return default;
            case EffectKind.Version or EffectKind.Event:
                return default;
            default:
                var after = Kind is EffectKind.Delete or EffectKind.Expire
                    ? default
                    : Result(map.ItemOf(Kind == EffectKind.Copy ? Operand : Key), version, map.Pages);
                return after.Exists ? map.Set(after) : new Item(map.Remove(Key) ? Key : default, default, version, 0);
        }
    }

    /// <summary>The key's next state, in the primary's overlay and in every replica's map.</summary>
    /// <param name="before">The key's item, or the source of a copy.</param>
    /// <param name="space">See <see cref="DataType.Edit"/>.</param>
    public Item Result(in Item before, long version, PageSpace? space = null) =>
        Kind switch
        {
            EffectKind.Set => new(Key, new Value(DataType.Of(Type), Operand), version, Number),
            EffectKind.Replace => new(Key, new Value(DataType.Of(Type), Operand), version, before.Deadline),
            EffectKind.Edit
                when DataType.Of(Type).Edit(before.Value, (byte)Number, Arguments, space) is { Exists: true } value =>
                new(Key, value, version, before.Deadline),
            EffectKind.Deadline => new(Key, before.Value, version, Number),
            EffectKind.Copy => new(Key, before.Value, version, before.Deadline),
            _ => default,
        };

    private static InvalidDataException Unknown(EffectKind kind) => new($"unknown effect kind ({kind})");

    private static bool HasKey(EffectKind kind) => kind is <= EffectKind.AddScript or EffectKind.Event;

    private static bool HasOperand(EffectKind kind) =>
        kind
            is EffectKind.Set
                or EffectKind.Replace
                or EffectKind.Copy
                or EffectKind.AddScript
                or EffectKind.Settings
                or EffectKind.Event;

    private static bool HasNumber(EffectKind kind) =>
        kind
            is EffectKind.Set
                or EffectKind.Edit
                or EffectKind.Deadline
                or EffectKind.Flush
                or (>= EffectKind.WallOffset and <= EffectKind.Time);
}
