using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;

namespace Failover.Core.Store;

/// <summary>An immutable byte string that is compared by content, such as a key or a JSON value. Most are UTF-8 text.</summary>
/// <remarks>
/// Non-UTF-8 bytes are escaped as text: a control character, <c>base64</c>, a space, and the bytes in base64. Text that starts with this
/// prefix is escaped too, so no two keys have the same text form.
/// </remarks>
/// <param name="Memory">Must not be modified afterwards.</param>
[SuppressMessage("Usage", "CA2225", Justification = "The constructor does it as well.")]
internal readonly record struct Bytes(ReadOnlyMemory<byte> Memory) : IComparable<Bytes>
{
    private const string Named = "\u001fbase64 ";

    private static readonly UTF8Encoding Strict = new(
        encoderShouldEmitUTF8Identifier: false,
        throwOnInvalidBytes: true
    );

    /// <param name="text">Plain text, or the escaped form of arbitrary bytes.</param>
    /// <exception cref="ArgumentException">It has an unpaired surrogate. Replacing that would make different keys equal.</exception>
    public Bytes(string text)
        : this(FromName(text) ?? Strict.GetBytes(text)) { }

    public ReadOnlySpan<byte> Span => Memory.Span;

    public int Length => Memory.Length;

    public bool IsText => Utf8.IsValid(Span) && !Span.StartsWith("\u001fbase64 "u8);

    public static implicit operator Bytes(string text) => new(text);

    public bool Equals(Bytes other) => Span.SequenceEqual(other.Span);

    public override int GetHashCode() => (int)HashOf(Span);

    public int CompareTo(Bytes other) => Span.SequenceCompareTo(other.Span);

    /// <summary>The text, or the escaped form if the bytes are not plain text.</summary>
    public override string ToString() => IsText ? Encoding.UTF8.GetString(Span) : Named + Convert.ToBase64String(Span);

    /// <summary>Part of format 6, because sets are stored in hash order. The last step spreads single-character differences.</summary>
    internal static uint HashOf(ReadOnlySpan<byte> bytes)
    {
        var hash = (uint)bytes.Length;
        foreach (var word in MemoryMarshal.Cast<byte, ulong>(bytes))
            hash = BitOperations.Crc32C(hash, word);
        foreach (var rest in bytes[(bytes.Length & ~7)..])
            hash = BitOperations.Crc32C(hash, rest);
        return hash * 2_654_435_769;
    }

    private static byte[]? FromName(string text)
    {
        if (text.Length <= Named.Length || !text.StartsWith(Named, StringComparison.Ordinal))
            return null;
        var bytes = new byte[text.Length];
        return Convert.TryFromBase64Chars(text.AsSpan(Named.Length), bytes, out var length) && length > 0
            ? bytes[..length]
            : null;
    }

    public static bool operator <(Bytes left, Bytes right) => left.CompareTo(right) < 0;

    public static bool operator >(Bytes left, Bytes right) => left.CompareTo(right) > 0;

    public static bool operator <=(Bytes left, Bytes right) => left.CompareTo(right) <= 0;

    public static bool operator >=(Bytes left, Bytes right) => left.CompareTo(right) >= 0;
}
