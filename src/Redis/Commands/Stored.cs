using Failover.Core.Store.Records;
using Failover.Redis.Blocking;

namespace Failover.Redis.Commands;

/// <summary>A list, set, sorted set or stream, as a command has found it. A missing key has no records.</summary>
internal readonly struct Stored
{
    private readonly Context _context;
    private readonly DataType _type;

    /// <exception cref="ErrorReplyException">The key holds another type.</exception>
    public Stored(Context context, Bytes key, DataType type)
    {
        context.RequirePrimary();
        (_context, _type, Key) = (context, type, context.Key(key));
        var value = context.Keys.Find(Key).Value;
        Records = !value.Exists || value.Type == type ? new RecordSequence(value) : throw Errors.WrongType;
    }

    private Stored(Context context, Bytes name, DataType type, RecordSequence records) =>
        (_context, _type, Key, Records) = (context, type, name, records);

    /// <summary>As the map names it.</summary>
    public Bytes Key { get; }
    public RecordSequence Records { get; }
    public int Count => Records.Count;

    /// <summary>Blocks until the key has elements.</summary>
    public Condition NotEmpty => new(Key, _type);

    /// <summary>Replaces a key of any type by a new collection, or deletes it if that is empty.</summary>
    public static void Replace(Context context, Bytes key, DataType type, RecordEdit content, string notification)
    {
        var empty = new Stored(context, context.Key(key), type, default);
        context.Keys.Delete(empty.Key, content.IsEmpty ? "del" : null);
        empty.Save(content, notification);
    }

    public RecordEdit Edit() => new(Records);

    /// <returns>The collection after the edit.</returns>
    public Stored Save(RecordEdit edit, string? notification)
    {
        if (edit.IsEmpty)
            return this;
        var value = _context.Keys.Edit(Key, _type, RecordType.Splice, edit.Encode());
        if (notification is not null)
            Notify(notification);
        if (!value.Exists)
            _context.Keys.Notify(KeyEvents.Generic, "del", Key);
        return new(_context, Key, _type, new RecordSequence(value));
    }

    public void Notify(string name) => _context.Keys.Notify(_type.Events, name, Key);
}
