namespace Failover.Node.Configuration;

/// <summary>The format of <c>failover.http.token-file</c>: <c>NAME ROLE TOKEN</c> on each line.</summary>
internal static class TokenFile
{
    public const string Setting = "failover.http.token-file";

    private const int MinTokenLength = 16;

    /// <exception cref="SettingsException">A line is malformed. The message quotes nothing, because any word may be a token.</exception>
    public static List<TokenLine> Parse(string text)
    {
        List<TokenLine> tokens = [];
        foreach (var (index, line) in text.ReplaceLineEndings("\n").Split('\n').Index())
        {
            string[] words =
            [
                .. line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).TakeWhile(w => w[0] != '#'),
            ];
            if (words is [])
                continue;
            if (WhyInvalid(words, tokens) is { } reason)
                throw new SettingsException($"{Setting}, line {index + 1}: {reason}");
            tokens.Add(new TokenLine(words[0], RoleOf(words[1]), words[2]));
        }

        // An editor may empty the file before it writes it.
        return tokens is [] ? throw new SettingsException($"{Setting} contains no tokens") : tokens;
    }

    private static string? WhyInvalid(string[] words, List<TokenLine> earlier) =>
        words is not [var name, var role, var token] ? "expected NAME ROLE TOKEN, separated by spaces"
        : !name.All(c => char.IsLetterOrDigit(c) || c is '-' or '_' or '.' or '@')
            ? "a name may contain only letters, digits and - _ . @"
        : RoleOf(role) == AccessRole.None ? "the role must be read, write or admin"
        : token.Length < MinTokenLength || token.AsSpan().ContainsAnyExceptInRange('!', '~')
            ? $"a token must consist of at least {MinTokenLength} printable ASCII characters"
        : token[0] is '"' or '\'' ? "write the token without quotes"
        : earlier.Exists(other => other.Token == token) ? "an earlier line has the same token"
        : null;

    private static AccessRole RoleOf(string word) =>
        word.ToLowerInvariant() switch
        {
            "read" => AccessRole.Read,
            "write" => AccessRole.Write,
            "admin" => AccessRole.Admin,
            _ => AccessRole.None,
        };
}

internal sealed record TokenLine(string Name, AccessRole Role, string Token);
