using System.Text;
using Failover.Node.Configuration;
using Failover.Node.Membership;

namespace Failover.Node.Tests.Configuration;

/// <summary>Settings as editors save them. A character is read as it was meant, or its line is refused.</summary>
public sealed class SavedFileTests : IDisposable
{
    private const string Text = "# für dich\r\nfailover.data-dir = \"grün\"\r\n";

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void A_file_with_a_byte_order_mark_is_read(string encoding)
    {
        File.WriteAllText(_file, Text, Encoding.GetEncoding(encoding));

        Assert.Equal("grün", ConfigurationLoader.Load(_file, []).GetString("failover.data-dir"));
    }

    [Theory]
    [InlineData("", "latin1", 2)]
    [InlineData("\uFEFF", "latin1", 2)]
    [InlineData("", "utf-16BE", 1)]
    public void A_setting_in_another_encoding_is_refused_by_its_line(string mark, string encoding, int line)
    {
        File.WriteAllBytes(_file, [.. Encoding.UTF8.GetBytes(mark), .. Encoding.GetEncoding(encoding).GetBytes(Text)]);

        var refused = Assert.Throws<SettingsException>(() => ConfigurationLoader.Load(_file, []));

        Assert.StartsWith($"{_file}:{line}: invalid UTF-8", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_comment_may_have_any_encoding()
    {
        File.WriteAllText(_file, Text.Replace("grün", "red", StringComparison.Ordinal), Encoding.Latin1);

        Assert.Equal("red", ConfigurationLoader.Load(_file, []).GetString("failover.data-dir"));
    }

    [Fact]
    public void A_secret_in_another_encoding_is_refused()
    {
        File.WriteAllText(_file, "grün-grün-grün-grün", Encoding.Latin1);
        var settings = new SettingsReader(
            ConfigurationLoader.Load(null, [$"failover.secret-file={_file}"]),
            "failover"
        );

        var refused = Assert.Throws<SettingsException>(() => new SecretSource(settings, TimeProvider.System, _ => { }));

        Assert.Contains("is not UTF-8", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_end_of_a_line_is_no_part_of_a_token() =>
        Assert.Equal("abc", SettingsTests.Read("failover.http.auth-token=\"abc\\r\\n\"").Http.AuthToken);
}
