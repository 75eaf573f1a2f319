using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;

namespace Failover.Core.Store;

/// <summary>Bytes that are equal if their contents are: a key, or a value as JSON text. Nearly all of them are text in UTF-8.</summary>
/// <remarks>
/// Others have a name, so that a text can stand for any of them: a control character, <c>base64</c>, a space, and the bytes in base64. Text
/// that begins like such a name gets one as well: no two keys share a name.
/// </remarks>
/// <param name="Memory">Nobody changes it any more.</param>
[SuppressMessage("Usage", "CA2225", Justification = "The constructor does it as well.")]
internal readonly record struct Bytes(ReadOnlyMemory<byte> Memory) : IComparable<Bytes>
{
    private const string Named = "\u001fbase64 ";

    private static readonly UTF8Encoding Strict = new(
        encoderShouldEmitUTF8Identifier: false,
        throwOnInvalidBytes: true
    );

    /// <param name="text">Itself, or the name of what is no text.</param>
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

    /// <summary>The text, or the name of what is none.</summary>
    public override string ToString() => IsText ? Encoding.UTF8.GetString(Span) : Named + Convert.ToBase64String(Span);

    /// <summary>Part of format 6, because sets are stored in its order. Its last step spreads what differs in one character only.</summary>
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
