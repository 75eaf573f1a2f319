using System.Buffers;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;

namespace Failover.Core.Store;

/// <summary>A request to a partition's primary, or the content of a log entry.</summary>
internal closed record Command
{
    /// <summary>An upper bound on its encoded size, excluding the position and session.</summary>
    public abstract int Size { get; }

    /// <summary>It needs neither a session nor a log entry.</summary>
    internal bool IsRead => this is Execute { IsReadOnly: true } or ListKeys;

    /// <summary>A hash that detects a client reusing a request number for a different command. It is the same on every node.</summary>
    public uint Fingerprint =>
        this switch
        {
            Execute execute => Bytes.HashOf(execute.Payload.Span),
            Import import => Bytes.HashOf(import.Items.Span),
            Put put => Mark(Mark(Mark(Mark(1, put.Key), put.Value), put.IfVersion), put.Ttl.Ticks),
            Delete delete => Mark(Mark(2, delete.Key), delete.IfVersion),
            Update update => update.Entries.Aggregate(3u, (mark, e) => Mark(Mark(mark, e.Key), e.Value)),
            Transaction transaction => transaction.Changes.Aggregate(
                transaction.Expected.Aggregate(4u, (mark, e) => Mark(Mark(mark, e.Key), e.Value)),
                (mark, e) => Mark(Mark(Mark(Mark(mark, e.Key), e.Value ?? ""), LengthOf(e.Value)), e.Ttl.Ticks)
            ),
            Add add => Mark(Mark(5, add.Key), add.Amount),
            _ => 0,
        };

    /// <summary>Hashes the text as UTF-16, so that fingerprints stored by the first release still match.</summary>
    private static uint Mark(uint mark, Bytes text)
    {
        var buffer = ArrayPool<char>.Shared.Rent(text.Length);
        var characters = buffer.AsSpan(0, Encoding.UTF8.GetChars(text.Span, buffer));
        var bytes = MemoryMarshal.AsBytes(characters);
        var words = MemoryMarshal.Cast<byte, ulong>(bytes);
        foreach (var word in words)
            mark = BitOperations.Crc32C(mark, word);
        foreach (var rest in bytes[(words.Length * sizeof(ulong))..])
            mark = BitOperations.Crc32C(mark, rest);
        ArrayPool<char>.Shared.Return(buffer);
        return BitOperations.Crc32C(mark, (uint)characters.Length);
    }

    private static long? LengthOf(Bytes? text) => text is { } there ? Encoding.UTF8.GetCharCount(there.Span) : null;

    private static uint Mark(uint mark, long? version) => BitOperations.Crc32C(mark, (ulong)(version ?? -1));

    /// <summary>Changes nothing. A new primary's first entry: once it is committed, everything before it is.</summary>
    public sealed record Barrier : Command
    {
        public static readonly Barrier Instance = new();

        public override int Size => 1;
    }

    /// <summary>A pipeline for the primary's executor. The reply may cover only a prefix; the sender resubmits the rest.</summary>
    internal sealed record Execute(Bytes Payload, bool IsReadOnly) : Command
    {
        public override int Size => Payload.Length + 8;
    }

    /// <summary>Restores a sequence of <see cref="ImportedItem"/>. The result counts the keys that had not expired.</summary>
    internal sealed record Import(Bytes Items) : Command
    {
        public override int Size => Items.Length + 8;
    }

    /// <summary>Reads a <see cref="KeyPage"/>.</summary>
    /// <param name="Count">0 returns only the totals.</param>
    internal sealed record ListKeys(int Database, uint Cursor, int Count) : Command
    {
        public override int Size => 32;
    }

    /// <summary>The log entry of one executed command, transaction or script.</summary>
    /// <param name="Time">The replicated clock.</param>
    /// <param name="Changes">A sequence of <see cref="Effect"/>.</param>
    /// <param name="Result">For retries.</param>
    /// <param name="RequestFingerprint">Set in a request's first entry, which carries the session.</param>
    /// <param name="Continues">Set in the request's later entries: the number of the request whose reply this entry extends.</param>
    internal sealed record Effects(
        long Time,
        Bytes Changes,
        CommandResult Result,
        uint RequestFingerprint = 0,
        long? Continues = null
    ) : Command
    {
        public override int Size => Changes.Length + ResultCodec.MaxSize(Result) + 32;
    }

    /// <summary>Sets one key.</summary>
    /// <param name="Key">The key, compared byte by byte.</param>
    /// <param name="Value">The value as JSON text.</param>
    /// <param name="IfVersion">The version that the key must have; 0 requires an absent key, and null writes unconditionally.</param>
    /// <param name="Ttl">See <see cref="StoredValue.Ttl"/>.</param>
    public sealed record Put(Bytes Key, Bytes Value, long? IfVersion = null, TimeSpan Ttl = default) : Command
    {
        public override int Size => Key.Length + Value.Length + 32;
    }

    /// <summary>Removes one key.</summary>
    /// <param name="Key">The key, compared byte by byte.</param>
    /// <param name="IfVersion">The version that the key must have; null deletes unconditionally.</param>
    public sealed record Delete(Bytes Key, long? IfVersion = null) : Command
    {
        public override int Size => Key.Length + 32;
    }

    /// <summary>Increments an integer value. An absent key counts as 0. The TTL is kept.</summary>
    /// <param name="Key">The key, compared byte by byte.</param>
    /// <param name="Amount">May be negative.</param>
    public sealed record Add(Bytes Key, long Amount) : Command
    {
        public override int Size => Key.Length + 32;
    }

    /// <summary>Sets all entries atomically.</summary>
    public sealed record Update(ImmutableArray<KeyValuePair<Bytes, Bytes>> Entries) : Command
    {
        public override int Size { get; } = 16 + Entries.Sum(e => e.Key.Length + e.Value.Length + 16);

        public bool Equals(Update? other) =>
            other is not null && Entries.AsSpan().SequenceEqual(other.Entries.AsSpan());

        public override int GetHashCode() => Entries.Length;
    }

    /// <summary>Changes several keys atomically, if all expected versions match.</summary>
    /// <param name="Expected">The versions that keys must have; 0: absent.</param>
    public sealed record Transaction(
        ImmutableArray<KeyValuePair<Bytes, long>> Expected,
        ImmutableArray<KeyChange> Changes
    ) : Command
    {
        public override int Size { get; } =
            Expected.Sum(e => e.Key.Length + 32) + Changes.Sum(e => e.Key.Length + (e.Value?.Length ?? 0) + 32);

        public bool Equals(Transaction? other) =>
            other is not null
            && Expected.AsSpan().SequenceEqual(other.Expected.AsSpan())
            && Changes.AsSpan().SequenceEqual(other.Changes.AsSpan());

        public override int GetHashCode() => HashCode.Combine(Expected.Length, Changes.Length);
    }
}

/// <summary>A transaction's change of one key.</summary>
/// <param name="Value">The new value as JSON text; null removes the key.</param>
/// <param name="Ttl">See <see cref="StoredValue.Ttl"/>.</param>
internal readonly record struct KeyChange(Bytes Key, Bytes? Value, TimeSpan Ttl = default);

/// <summary>The result of a command. It is kept in the client's session, so that a retry gets the original result.</summary>
internal closed record CommandResult
{
    /// <summary>A barrier was applied.</summary>
    public sealed record None : CommandResult
    {
        public static readonly None Instance = new();
    }

    /// <param name="Version">The key's new version.</param>
    /// <param name="Created">Whether the key was absent before.</param>
    public sealed record Stored(long Version, bool Created) : CommandResult;

    /// <param name="Version">The new version of every key that the update or transaction set.</param>
    /// <param name="Count">How many keys it changed.</param>
    public sealed record Updated(long Version, int Count) : CommandResult;

    public sealed record Added(long Sum) : CommandResult;

    /// <summary>An encoded reply, which Core does not interpret.</summary>
    internal sealed record Reply(Bytes Bytes) : CommandResult;

    /// <summary>The value is not an integer, or the sum overflows 64 bits. Nothing was changed.</summary>
    public sealed record NotAdded : CommandResult
    {
        public static readonly NotAdded Instance = new();
    }

    public sealed record Deleted : CommandResult
    {
        public static readonly Deleted Instance = new();
    }

    public sealed record NotFound : CommandResult
    {
        public static readonly NotFound Instance = new();
    }

    /// <param name="Actual">The key's version now; 0 when it is absent.</param>
    public sealed record VersionMismatch(long Actual) : CommandResult;

    /// <summary>
    /// The client's session has moved past this request, or was evicted. This attempt was not executed, and it is unknown whether an
    /// earlier one was.
    /// </summary>
    public sealed record SessionExpired : CommandResult
    {
        public static readonly SessionExpired Instance = new();
    }

    /// <summary>The client already used this request number for a different command. Nothing was executed.</summary>
    public sealed record RequestReused : CommandResult
    {
        public static readonly RequestReused Instance = new();
    }
}
