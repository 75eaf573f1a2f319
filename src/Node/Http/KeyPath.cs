using System.Globalization;
using System.Text;
using System.Text.Unicode;
using System.Web;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;

namespace Failover.Node.Http;

/// <summary>Extracts the key from the raw request target.</summary>
/// <remarks>
/// The decoded path is ambiguous: the server keeps %2F in it (so %2F and %252F look the same) and removes dot segments (so the key
/// <c>..</c> would change the route). A key may be any bytes. A slash in it may be literal or %2F. One trailing slash is ignored, so a key
/// that ends in a slash must encode it as %2F.
/// </remarks>
internal static class KeyPath
{
    public const string Prefix = "/kv-store/v1/kv/";

    public static string TargetOf(HttpContext context) =>
        context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;

    /// <returns>The key; a non-UTF-8 key in its escaped form.</returns>
    /// <exception cref="ProblemException">It is empty, or badly encoded.</exception>
    public static string KeyOf(HttpContext context)
    {
        var path = TargetOf(context).AsSpan();
        if (path.IndexOf('?') is >= 0 and var query)
            path = path[..query];
        // The prefix is not at the start if a proxy sends an absolute URL, and is not found if it was needlessly percent-encoded.
        var start = path.IndexOf(Prefix, StringComparison.OrdinalIgnoreCase);
        if (start < 0)
            throw Bad($"the path of a key is {Prefix}KEY");
        var encoded = path[(start + Prefix.Length)..];
        var key = Decode(encoded.EndsWith('/') ? encoded[..^1] : encoded);
        return key.Length > 0 ? key : throw Bad("the key is empty");
    }

    /// <exception cref="ProblemException">The key is empty or longer than <paramref name="limit"/> bytes.</exception>
    public static void Check(string key, long limit)
    {
        if (key.Length == 0)
            throw Bad("the key is empty");
        if (IsTooLong(key, limit))
            throw new ProblemException(Problem.TooLarge("key", limit, $"the key is longer than {limit} bytes"));
    }

    /// <summary>Like <see cref="Check"/>, but accepts a longer key that exists: it was stored before the limit was lowered.</summary>
    public static async ValueTask CheckUnlessStored(
        string key,
        long limit,
        INodeService node,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        if (
            !IsTooLong(key, limit)
            || (await node.Find(key, stale: false, timeout, cancellation)).OrProblem() is (null, null)
        )
            Check(key, limit);
    }

    /// <summary>A key or prefix in the query. ASP.NET Core leaves escapes undecoded if they are not UTF-8.</summary>
    /// <returns>Null if the parameter is missing.</returns>
    public static Bytes? InQuery(HttpRequest request, string name)
    {
        foreach (var parameter in new QueryStringEnumerable(request.QueryString.Value))
        {
            if (
                parameter.DecodeName().Span.Equals(name, StringComparison.OrdinalIgnoreCase)
                && HttpUtility.UrlDecodeToBytes(parameter.EncodedValue.ToString()) is var bytes
                && !Utf8.IsValid(bytes)
            )
                return new Bytes(bytes);
        }

        return request.Query.TryGetValue(name, out var text) ? new Bytes(text.ToString()) : default(Bytes?);
    }

    /// <summary>A character takes up to three bytes. As for Redis clients, a database's prefix does not count.</summary>
    private static bool IsTooLong(string key, long limit) =>
        key.Length > limit / 3 && Databases.PlainName(key).Length > limit;

    /// <summary>Unlike <see cref="Uri.UnescapeDataString(string)"/>, it rejects invalid escapes.</summary>
    private static string Decode(ReadOnlySpan<char> encoded)
    {
        var bytes = new byte[encoded.Length];
        var length = 0;
        for (var i = 0; i < encoded.Length; i++)
        {
            if (encoded[i] != '%')
                bytes[length++] = (byte)encoded[i];
            else if (i + 2 < encoded.Length && TryParseHex(encoded.Slice(i + 1, 2), out bytes[length]))
                (length, i) = (length + 1, i + 2);
            else
                throw Bad("the key contains an invalid percent-encoding");
        }

        var key = bytes.AsMemory(0, length);
        return Utf8.IsValid(key.Span) ? Encoding.UTF8.GetString(key.Span) : new Bytes(key).ToString();
    }

    private static bool TryParseHex(ReadOnlySpan<char> digits, out byte value) =>
        byte.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out value);

    private static ProblemException Bad(string detail) => new(Problem.BadRequest("bad-key", detail));
}
