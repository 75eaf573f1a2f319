using System.Collections.Frozen;
using System.Security.Cryptography;
using System.Text;

namespace Failover.Node.Configuration;

/// <summary>The HTTP tokens, which are also the Redis passwords: <c>failover.http.auth-token</c> and those in the token file.</summary>
internal sealed partial class AccessTokens : IDisposable
{
    private readonly Dictionary<string, Credential> _fixed = [];
    private readonly WatchedFile? _file;
    private Dictionary<TokenLine, CancellationTokenSource> _issued = [];

    /// <summary>By digest, so that the time of a lookup reveals neither a token's length nor a common prefix.</summary>
    private volatile FrozenDictionary<string, Credential> _credentials;

    /// <exception cref="SettingsException">The token file cannot be used.</exception>
    public AccessTokens(NodeSettings settings, TimeProvider time, ILogger<AccessTokens> log)
    {
        var http = settings.Http;
        AreRequired = http.RequiresToken;
        if (http.HandlerToken.Length > 0)
            _fixed[Digest(http.HandlerToken)] = new Credential("handler", AccessRole.Admin);
        if (http.AuthToken.Length > 0)
        {
            // In a header, curl sends ä as UTF-8, Python and Node.js as Latin-1. The server reads each byte as a character.
            var asBytes = Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(http.AuthToken));
            _fixed[Digest(asBytes)] = _fixed[Digest(http.AuthToken)] = new Credential("auth-token", AccessRole.Admin);
        }

        _credentials = _fixed.ToFrozenDictionary();
        if (http.TokenFile.Length > 0)
            _file = new WatchedFile(TokenFile.Setting, http.TokenFile, time, Apply, why => LogRefused(log, why));
    }

    /// <summary>Raised after a change of the file has revoked a token.</summary>
    public event Action? Revoked;

    public bool AreRequired { get; }

    /// <inheritdoc cref="WatchedFile.Problem"/>
    public string? Problem => _file?.Problem;

    /// <summary>Strips the byte-order mark and line ending that a token read from a file may have.</summary>
    public static string Bare(string token) => token.Trim('\uFEFF', '\r', '\n') is { Length: > 0 } bare ? bare : token;

    /// <returns>Null if the token is unknown.</returns>
    public Credential? Find(string token) => _credentials.GetValueOrDefault(Digest(Bare(token)));

    public void Dispose() => _file?.Dispose();

    private static string Digest(string text) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    [LoggerMessage(1, LogLevel.Error, "{Problem}")]
    private static partial void LogRefused(ILogger log, string problem);

    private void Apply(string text)
    {
        var previous = _issued;
        _issued = TokenFile.Parse(text).ToDictionary(line => line, line => previous.GetValueOrDefault(line) ?? new());
        var credentials = new Dictionary<string, Credential>(_fixed);
        foreach (var (line, source) in _issued)
            credentials[Digest(line.Token)] = new Credential(line.Name, line.Role, source.Token);
        _credentials = credentials.ToFrozenDictionary();

        var revoked = previous.Values.Except(_issued.Values).ToList();
        revoked.ForEach(source => source.Cancel());
        if (revoked is not [])
            Revoked?.Invoke();
    }
}
