namespace Failover.Core.Store;

/// <summary>A whole map as chunks of effects, for snapshot files and transfers. A large collection spans several chunks.</summary>
internal static class MapCodec
{
    /// <returns>At least one chunk. Each is valid only until the next one is requested.</returns>
    public static IEnumerable<ReadOnlyMemory<byte>> Encode(StoredMap map, int chunkBytes)
    {
        var chunk = new PackedBuffer();
        foreach (var effect in EffectsOf(map))
        {
            effect.WriteTo(chunk);
            if (chunk.Length < chunkBytes || effect.Kind == EffectKind.Version)
                continue;
            map.ThrowIfUnpinned();
            yield return chunk.Written;
            map.ThrowIfUnpinned();
            chunk.Length = 0;
        }

        map.ThrowIfUnpinned();
        if (chunk.Length > 0)
            yield return chunk.Written;
    }

    /// <summary>Adds the next chunk to a map that the caller owns. The chunk's memory may be reused afterwards.</summary>
    /// <exception cref="InvalidDataException">The chunk is malformed.</exception>
    public static void Load(StoredMap map, ReadOnlyMemory<byte> chunk)
    {
        var version = 0L;
        for (var reader = new PackedReader(chunk); !reader.IsAtEnd; )
        {
            var effect = Effect.Read(ref reader);
            if (effect.Kind == EffectKind.Version)
                version = effect.Number;
            else
                effect.ApplyTo(map, version);
        }
    }

    /// <summary>Where the last key that begins in a chunk does so. The rest of the map can be loaded from there on its own.</summary>
    /// <returns>Null if the chunk only continues a collection.</returns>
    public static int? LastKeyOffset(ReadOnlyMemory<byte> chunk)
    {
        var (last, previous) = (default(int?), 0);
        for (var reader = new PackedReader(chunk); !reader.IsAtEnd; )
        {
            var start = reader.At;
            // A key begins with the effect before this one, which holds its version.
            if (Effect.Read(ref reader).Kind == EffectKind.Set)
                last = previous;
            previous = start;
        }

        return last;
    }

    private static IEnumerable<Effect> EffectsOf(StoredMap map)
    {
        yield return new(EffectKind.Time, Number: map.Time);
        yield return new(EffectKind.WallOffset, Number: map.WallOffset);
        if (map.Settings != StoreSettings.Default)
            yield return new(EffectKind.Settings, Operand: map.Settings.Encode());
        foreach (var (digest, source) in map.Scripts)
            yield return new(EffectKind.AddScript, digest, Operand: source);
        var text = new PackedBuffer();
        foreach (
            var (key, value, version, deadline) in map.Tables.SelectMany(table => table.Addresses.Select(table.Borrow))
        )
        {
            var operand = value.IsRebuilt ? default : value.Bytes;
            if (value.Tree is { IsText: true } chunks)
            {
                text.Length = 0;
                chunks.WriteTo(text, 0, chunks.Count);
                operand = new Bytes(text.Written);
            }

            yield return new(EffectKind.Version, Number: version);
            yield return new(EffectKind.Set, key, deadline, operand, value.Type.Tag);
            if (!value.IsRebuilt)
                continue;
            foreach (var (operation, arguments) in value.Type.Rebuild(value))
            {
                yield return new(EffectKind.Version, Number: version);
                yield return new(EffectKind.Edit, key, operation, Type: value.Type.Tag, Arguments: arguments);
            }
        }
    }
}
