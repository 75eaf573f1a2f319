using System.Security.Cryptography;
using System.Text;

namespace Failover.Messages;

/// <summary>The secrets that the nodes of a formation share: the first one signs, all are accepted. Immutable.</summary>
internal sealed class Secrets
{
    /// <summary>Of each signature so many bytes travel.</summary>
    public const int SignatureBytes = 16;

    /// <summary>Setting up a key costs more than signing a small message.</summary>
    [ThreadStatic]
    private static (byte[] Key, IncrementalHash Mac)? _lastUsed;

    private readonly byte[][] _keys;

    private Secrets(byte[][] keys) => _keys = keys;

    /// <summary>Every process that reaches the ports is trusted.</summary>
    public static Secrets None { get; } = new([]);

    public bool IsEmpty => _keys.Length == 0;

    /// <param name="text">One or several, with white space between them.</param>
    public static Secrets Parse(string text) =>
        new([
            .. text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
                .Select(secret => SHA256.HashData(Encoding.UTF8.GetBytes(secret))),
        ]);

    /// <param name="message">Its last bytes become the signature of all others.</param>
    public void Sign(Span<byte> message) => Sign(_keys[0], message[..^SignatureBytes], message[^SignatureBytes..]);

    /// <param name="message">With its signature at the end.</param>
    public bool HaveSigned(ReadOnlySpan<byte> message)
    {
        var bytes = message[..^SignatureBytes];
        var signature = message[^SignatureBytes..];
        Span<byte> expected = stackalloc byte[SignatureBytes];
        foreach (var key in _keys)
        {
            Sign(key, bytes, expected);
            if (CryptographicOperations.FixedTimeEquals(expected, signature))
                return true;
        }

        return false;
    }

    private static void Sign(byte[] key, ReadOnlySpan<byte> bytes, Span<byte> signature)
    {
        Span<byte> whole = stackalloc byte[HMACSHA256.HashSizeInBytes];
        if (_lastUsed is not { } last || last.Key != key)
        {
            last = (key, IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, key));
            _lastUsed?.Mac.Dispose();
            _lastUsed = last;
        }

        last.Mac.AppendData(bytes);
        last.Mac.GetHashAndReset(whole);
        whole[..SignatureBytes].CopyTo(signature);
    }
}
