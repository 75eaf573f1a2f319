using System.Text;
using Failover.Node.Configuration;
using Microsoft.Extensions.Logging.Testing;

namespace Failover.Node.Tests.Configuration;

public sealed class AccessTokensTests : IDisposable
{
    private const string Token = "0123456789abcdef";

    private readonly SavedTokens _file = new();
    private readonly FakeLogger<AccessTokens> _log = new();

    public void Dispose() => _file.Dispose();

    [Theory]
    [InlineData("shop write", "line 1: expected NAME ROLE TOKEN")]
    [InlineData($"# shops\n\nshop owner {Token}", "line 3: the role must be read, write or admin")]
    [InlineData("shop write short", "line 1: a token must consist of at least 16")]
    [InlineData($"shop write {Token}ä", "line 1: a token must consist of at least 16")]
    [InlineData($"shop write \"{Token}\"", "line 1: write the token without quotes")]
    [InlineData($"shop, write, {Token}", "line 1: a name may contain only")]
    [InlineData($"shop write {Token}\r\nbob admin {Token}", "line 2: an earlier line has the same token")]
    [InlineData("# none yet\n", "contains no tokens")]
    public void A_malformed_file_stops_the_start_and_no_token_is_quoted(string text, string expected)
    {
        _file.Save(text);

        var message = Assert.Throws<SettingsException>(() => Open()).Message;

        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain(Token, message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("utf-8", "\r\n")]
    [InlineData("utf-16", "\r\n")]
    [InlineData("utf-8", "\r")]
    public void The_file_may_be_saved_by_any_editor(string encoding, string end)
    {
        var text = $"# name role token{end}  shop\tWrite\u00A0{Token}  # since May{end}{end}";
        File.WriteAllText(_file.Path, text, Encoding.GetEncoding(encoding));

        using var tokens = Open();

        Assert.True(tokens.Find(Token) is { Name: "shop", Role: AccessRole.Write });
    }

    [Fact]
    public void A_rotation_revokes_only_the_token_that_was_removed()
    {
        using var tokens = Open("failover.http.auth-token=old");
        var (reader, writer) = (tokens.Find(SavedTokens.Read)!, tokens.Find(SavedTokens.Write)!);

        _file.Save($"grafana read {SavedTokens.Read}\nshop write {SavedTokens.Write}\nshop write {Token}");
        Assert.Equal(("shop", false), (tokens.Find(Token)?.Name, writer.Revoked.IsCancellationRequested));
        _file.Save($"grafana read {SavedTokens.Read}\nshop write {Token}");

        Assert.Null(tokens.Find(SavedTokens.Write));
        Assert.Equal((false, true), (reader.Revoked.IsCancellationRequested, writer.Revoked.IsCancellationRequested));
        Assert.Equal(AccessRole.Admin, tokens.Find("old")?.Role);
    }

    [Fact]
    public void A_bad_change_keeps_the_former_tokens_and_is_logged_once()
    {
        using var tokens = Open();
        var good = File.ReadAllText(_file.Path);

        _file.Save("");
        _file.Save("");

        Assert.NotNull(tokens.Find(SavedTokens.Admin));
        Assert.Equal(tokens.Problem, Assert.Single(_log.Collector.GetSnapshot()).Message);
        _file.Save(good);
        Assert.Null(tokens.Problem);
    }

    [Fact]
    public void Handlers_get_a_token_of_their_own_when_there_is_only_the_file()
    {
        var settings = SettingsTests.Read($"failover.http.token-file={_file.Path}");
        using var tokens = new AccessTokens(settings, _file.Time, _log);

        Assert.Equal("handler", tokens.Find(settings.Http.HandlerToken)?.Name);
        Assert.Null(tokens.Find(""));
    }

    private AccessTokens Open(params string[] more) =>
        new(SettingsTests.Read([$"failover.http.token-file={_file.Path}", .. more]), _file.Time, _log);
}
