namespace Failover.Core.Store;

/// <summary>Detects that a missing key has existed since it was watched. Such a key has no version that would show it.</summary>
/// <remarks>
/// A key hashes to a slot, which has a generation and a small Bloom filter of the keys watched in it. A write that matches the filter
/// clears it and starts the next generation. A watch therefore needs no memory or cleanup, deletions never end it, and a write
/// of another key ends it only as a false positive. Thread-safe.
/// </remarks>
/// <param name="slots">From <see cref="NewSlots"/>. All replicas of a node share them.</param>
/// <param name="seed">A random number. It makes the tokens invalid for any other map, which may not have seen the same writes.</param>
internal sealed class MissingKeyWatches(long[] slots, long seed)
{
    private const int SlotBits = 16;
    private const int FilterHashes = 6;

    /// <summary>Each has the generation in its upper half, and the filter in the lower one.</summary>
    public static long[] NewSlots() => new long[1 << SlotBits];

    /// <summary>A token takes the place of a version. It is negative, and a version never is.</summary>
    public static bool IsToken(long version) => version < 0;

    /// <returns>The key's token, which changes with its next write.</returns>
    public long Watch(Bytes key)
    {
        var (index, bits) = Locate(key);
        return TokenOf(Interlocked.Or(ref slots[index], bits));
    }

    public bool IsValid(Bytes key, long token) => token == TokenOf(Volatile.Read(ref slots[Locate(key).Index]));

    public void Written(Bytes key)
    {
        var (index, bits) = Locate(key);
        for (long slot; ((slot = Volatile.Read(ref slots[index])) & bits) == bits; )
            Interlocked.CompareExchange(ref slots[index], (slot | uint.MaxValue) + 1, slot);
    }

    private static (int Index, long Bits) Locate(Bytes key)
    {
        var hash = Bytes.HashOf(key.Span) * 0x9E37_79B9_7F4A_7C15UL;
        var bits = 0u;
        for (var i = 1; i <= FilterHashes; i++)
            bits |= 1u << (int)((hash >> (64 - SlotBits - (5 * i))) & 31);
        return ((int)(hash >> (64 - SlotBits)), bits);
    }

    private long TokenOf(long slot) => (seed + (slot >>> 32)) | long.MinValue;
}
