namespace Failover.Core.Store;

/// <summary>A key of a backup, or one part of a large value.</summary>
/// <param name="Content">From <see cref="DataType.FromJson"/>.</param>
/// <param name="ExpiresAt">Unix time in ticks; 0 if there is none, and <paramref name="Ttl"/> applies.</param>
/// <param name="Continues">It extends the key's value instead of replacing it.</param>
internal readonly record struct ImportedItem(Effect Content, long ExpiresAt, TimeSpan Ttl, bool Continues)
{
    public static List<ImportedItem> ReadAll(Bytes encoded)
    {
        List<ImportedItem> items = [];
        for (var reader = new PackedReader(encoded.Memory); !reader.IsAtEnd; )
            items.Add(new(Effect.Read(ref reader), reader.ReadNumber(), new(reader.ReadNumber()), reader.ReadFlag()));
        return items;
    }

    public void WriteTo(PackedBuffer buffer)
    {
        Content.WriteTo(buffer);
        buffer.Write(ExpiresAt);
        buffer.Write(Ttl.Ticks);
        buffer.Write((byte)(Continues ? 1 : 0));
    }

    /// <returns>Whether it began a new value. An expired item changes nothing.</returns>
    public bool Restore(Keyspace keys)
    {
        var (key, type) = (Content.Key, DataType.Of(Content.Type));
        var ttl = ExpiresAt == 0 ? Ttl : new TimeSpan(ExpiresAt - (keys.Now + keys.UnixOffset));
        if ((ExpiresAt != 0 && ttl <= TimeSpan.Zero) || (Continues && keys.Find(key).Value.Type != type))
            return false;

        if (!Continues)
            keys.Set(key, new Value(type, Content.Operand), StoredMap.DeadlineAfter(keys.Now, ttl));
        if (Content.Kind == EffectKind.Edit)
            keys.Edit(key, type, (byte)Content.Number, Content.Arguments);
        if (!Continues)
            keys.Notify(KeyEvents.Generic, "restore", key);
        return !Continues;
    }
}
