namespace Failover.Core.Store;

/// <summary>A key of a backup, or one part of a large value.</summary>
/// <param name="Content">From <see cref="DataType.FromJson"/>.</param>
/// <param name="ExpiresAt">Unix time in ticks; 0 if there is none, and <paramref name="Ttl"/> applies.</param>
/// <param name="Continues">It extends the key's value instead of replacing it.</param>
internal readonly record struct ImportedItem(Effect Content, long ExpiresAt, TimeSpan Ttl, bool Continues)
{
    /// <summary>An upload is discarded if it receives no part for this long.</summary>
    public static readonly TimeSpan UploadTtl = TimeSpan.FromMinutes(1);

    /// <summary>Identifies the value that this part is staged for; empty if it is written in place. Requires protocol level 5.</summary>
    public Bytes Upload { get; init; }

    /// <summary>This part completes the upload.</summary>
    public bool IsLast { get; init; }

    [Flags]
    private enum Marks : byte
    {
        Continues = 1,
        Staged = 2,
        Last = 4,
    }

    public static List<ImportedItem> ReadAll(Bytes encoded)
    {
        List<ImportedItem> items = [];
        for (var reader = new PackedReader(encoded.Memory); !reader.IsAtEnd; )
        {
            var (content, expiresAt, ttl) = (Effect.Read(ref reader), reader.ReadNumber(), reader.ReadNumber());
            var marks = (Marks)reader.ReadByte();
            items.Add(
                new(content, expiresAt, new(ttl), marks.HasFlag(Marks.Continues))
                {
                    Upload = marks.HasFlag(Marks.Staged) ? reader.ReadText() : default,
                    IsLast = marks.HasFlag(Marks.Last),
                }
            );
        }

        return items;
    }

    public void WriteTo(PackedBuffer buffer)
    {
        Content.WriteTo(buffer);
        buffer.Write(ExpiresAt);
        buffer.Write(Ttl.Ticks);
        buffer.Write(
            (byte)(
                (Continues ? Marks.Continues : 0) | (Upload.Length > 0 ? Marks.Staged : 0) | (IsLast ? Marks.Last : 0)
            )
        );
        if (Upload.Length > 0)
            buffer.Write(Upload);
    }

    /// <summary>Adds the part to its upload, which no client can see. The last part moves the upload to the key.</summary>
    /// <returns>The number of replaced keys, or <see cref="CommandResult.NotFound"/> if the earlier parts have expired.</returns>
    public CommandResult Stage(Keyspace keys)
    {
        var (staged, type) = (ReservedKeys.Staging([.. Upload.Span, .. Content.Key.Span]), DataType.Of(Content.Type));
        if (!Continues)
            keys.Set(staged, new Value(type, Content.Operand));
        else if (keys.Find(staged) is not { Exists: true } earlier || earlier.Value.Type != type)
            return CommandResult.NotFound.Instance;
        keys.Edit(staged, type, (byte)Content.Number, Content.Arguments);
        if (keys.Find(staged) is not { Exists: true } upload)
            return CommandResult.NotFound.Instance;

        keys.SetDeadline(upload, StoredMap.DeadlineAfter(keys.Now, IsLast ? TtlIn(keys) : UploadTtl));
        var replaces = IsLast && !HasExpired(keys);
        if (replaces)
        {
            keys.Copy(keys.Find(staged), Content.Key);
            keys.Notify(KeyEvents.Generic, "restore", Content.Key);
        }

        if (IsLast)
            keys.Delete(staged, notification: null);
        return new CommandResult.Updated(keys.Version, replaces ? 1 : 0);
    }

    /// <returns>Whether it began a new value. An expired item changes nothing.</returns>
    public bool Restore(Keyspace keys)
    {
        var (key, type) = (Content.Key, DataType.Of(Content.Type));
        if (HasExpired(keys) || (Continues && keys.Find(key).Value.Type != type))
            return false;

        if (!Continues)
            keys.Set(key, new Value(type, Content.Operand), StoredMap.DeadlineAfter(keys.Now, TtlIn(keys)));
        if (Content.Kind == EffectKind.Edit)
            keys.Edit(key, type, (byte)Content.Number, Content.Arguments);
        if (!Continues)
            keys.Notify(KeyEvents.Generic, "restore", key);
        return !Continues;
    }

    private TimeSpan TtlIn(Keyspace keys) => ExpiresAt == 0 ? Ttl : new(ExpiresAt - (keys.Now + keys.UnixOffset));

    private bool HasExpired(Keyspace keys) => ExpiresAt != 0 && TtlIn(keys) <= TimeSpan.Zero;
}
