using System.Security.Cryptography;
using System.Text;

namespace Failover.Node.Configuration;

/// <summary><c>failover.http.auth-token</c>: the token of HTTP and the password of Redis.</summary>
internal sealed class AccessToken(string token)
{
    private readonly byte[] _asText = Digest(token);
    private readonly byte[] _asBytes = Digest(Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(token)));

    /// <summary>Without what a file puts around it: a byte-order mark, and the end of the line.</summary>
    public static string Bare(string token) => token.Trim('\uFEFF', '\r', '\n') is { Length: > 0 } bare ? bare : token;

    /// <summary>Compares digests, in constant time: neither the token's length nor a common beginning shows.</summary>
    /// <remarks>In a header, curl sends <c>ä</c> as UTF-8, Python and Node.js as Latin-1. The server reads each byte as a character.</remarks>
    public bool Matches(string given)
    {
        var digest = Digest(Bare(given));
        return CryptographicOperations.FixedTimeEquals(digest, _asText)
            || CryptographicOperations.FixedTimeEquals(digest, _asBytes);
    }

    private static byte[] Digest(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));
}
