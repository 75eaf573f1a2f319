using System.Buffers;
using System.Text;
using Failover.Node;

namespace Failover.Client;

/// <summary>Validates keys that arrive as .NET strings. UTF-8 has no encoding for an unpaired surrogate, so such keys would collide.</summary>
internal static class KeyText
{
    /// <exception cref="MapException">The key is empty, or has an unpaired surrogate.</exception>
    public static string Checked(string key) =>
        key.Length > 0 ? CheckedPrefix(key) : throw new MapException("bad-key", "the key is empty");

    /// <exception cref="MapException">The prefix has an unpaired surrogate.</exception>
    public static string CheckedPrefix(string prefix) =>
        IsWellFormed(prefix)
            ? prefix
            : throw new MapException("bad-key", "the key contains an unpaired surrogate, which UTF-8 cannot encode");

    public static bool IsWellFormed(ReadOnlySpan<char> text)
    {
        while (text.IndexOfAnyInRange('\ud800', '\udfff') is >= 0 and var at)
        {
            if (Rune.DecodeFromUtf16(text[at..], out _, out var length) != OperationStatus.Done)
                return false;
            text = text[(at + length)..];
        }

        return true;
    }
}
