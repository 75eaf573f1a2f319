using System.Security.Cryptography;
using System.Text;

namespace Failover.Messages;

/// <summary>The shared secrets of a formation. The first one signs, and any of them verifies. Immutable.</summary>
internal sealed class Secrets
{
    /// <summary>Signatures are truncated to this length.</summary>
    public const int SignatureBytes = 16;

    /// <summary>Setting up a key costs more than signing a small message.</summary>
    [ThreadStatic]
    private static (byte[] Key, IncrementalHash Mac)? _lastUsed;

    private readonly byte[][] _keys;

    private Secrets(byte[][] keys) => _keys = keys;

    /// <summary>No authentication: every process that can reach the ports is trusted.</summary>
    public static Secrets None { get; } = new([]);

    public bool IsEmpty => _keys.Length == 0;

    /// <param name="text">One or more secrets, separated by whitespace.</param>
    public static Secrets Parse(string text) =>
        new([
            .. text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
                .Select(secret => SHA256.HashData(Encoding.UTF8.GetBytes(secret))),
        ]);

    /// <param name="message">Its last bytes are overwritten with the signature of the rest.</param>
    public void Sign(Span<byte> message) => Sign(_keys[0], message[..^SignatureBytes], message[^SignatureBytes..]);

    /// <param name="message">Ends with its signature.</param>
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
