using Akka.Configuration;
using Failover.Node.Configuration;
using Failover.Node.Hosting;
using Microsoft.Extensions.Configuration;

namespace Failover.Node.Tests.Configuration;

public sealed class HoconSyntaxTests : IDisposable
{
    private const string Variable = "HOCON_SYNTAX_TEST";

    private readonly TemporaryDirectory _directory = new();

    public void Dispose()
    {
        Environment.SetEnvironmentVariable(Variable, null);
        Environment.SetEnvironmentVariable($"FAILOVER_{Variable}", null);
        _directory.Dispose();
    }

    [Theory]
    [InlineData("a { b { c = 1 }, d = [x, y] }")]
    [InlineData("a { b { c = 1, }, d = [x, y,], },")]
    [InlineData("a { b { c = 1 } # one\n , d = [x\n , y\n] }")]
    [InlineData("a { b { c = 1 } d = [x\n y] }")]
    [InlineData("a.b.c = 1 // one\ra.d = [x] [y]\r")]
    [InlineData("a.b.c\u00A0=\u00A01\u00A0\n\uFEFFa.d =\n[x, y]")]
    [InlineData("""{ "a": { "b": { "c": 1 }, "d": ["x", "y"] } }""")]
    [InlineData("a.b.c = ${one}\na.d = [x, ${?later.y}]\none = 1\nlater { y = y }")]
    [InlineData("a.b.c = 1\na.b.c = ${?NOT_SET}\na.d = [x, ${?NOT_SET}, y${?NOT_SET}]")]
    public void Valid_spellings_give_the_same_settings(string text)
    {
        var config = Load(text);

        Assert.Equal(1, config.GetInt("a.b.c"));
        Assert.Equal(["x", "y"], config.GetStringList("a.d"));
    }

    [Theory]
    [InlineData("a = ${V}", "p#ss, \"w\\rd}", "p#ss, \"w\\rd}")]
    [InlineData("a = ${V}", "[fd00::10]", "[fd00::10]")]
    [InlineData("a = ${V}", "[x]y", "[x]y")]
    [InlineData("a = ${V}", "\"[x]\"", "[x]")]
    [InlineData("a = default\na = ${?V}", "set", "set")]
    [InlineData("a = /data/${V}/x", "a#b", "/data/a#b/x")]
    [InlineData("a = \"\"${V}\":\"${V}", "http://h", "http://h:http://h")]
    [InlineData("a = ${V} ms", "30", "30 ms")]
    public void Any_environment_variable_is_substituted_as_text(string text, string value, string expected)
    {
        foreach (var name in (string[])[Variable, $"FAILOVER_{Variable}"])
        {
            Environment.SetEnvironmentVariable(name, value);

            Assert.Equal(expected, Load(text.Replace("V", name, StringComparison.Ordinal)).GetString("a"));
        }
    }

    [Theory]
    [InlineData("a = ${V}", """["h:1", "h:2"]""")]
    [InlineData("a = [${V}]", """ "h:1", "h:2" """)]
    [InlineData("a = [${V}]", "h:1, h:2")]
    [InlineData("a = ${V} [\"h:2\"]", """["h:1"]""")]
    public void A_variable_can_hold_a_list(string text, string value)
    {
        Environment.SetEnvironmentVariable(Variable, value);

        Assert.Equal(["h:1", "h:2"], Load(text.Replace("V", Variable, StringComparison.Ordinal)).GetStringList("a"));
    }

    [Theory]
    [InlineData("", "file", "${" + Variable + "}")]
    [InlineData("FAILOVER_", "variable", "variable")]
    public void Only_the_products_own_variables_override_the_file_and_apply_within_quotes(
        string prefix,
        string bare,
        string quoted
    )
    {
        var name = prefix + Variable;
        Environment.SetEnvironmentVariable(name, "variable");

        var config = Load($"{name} = file\nbare = ${{{name}}}\nquoted = \"${{{name}}}\"");

        Assert.Equal((bare, quoted), (config.GetString("bare"), config.GetString("quoted")));
    }

    [Fact]
    public void An_include_is_read_in_place_relative_to_its_file()
    {
        File.WriteAllText(_directory["common.conf"], "{ b = 2, c = 2 }");

        var config = Load("a { b = 1\n include required(file(\"common.conf\"))\n c = 3 }");

        Assert.Equal((2, 3), (config.GetInt("a.b"), config.GetInt("a.c")));
    }

    [Theory]
    [InlineData("b = ${NOT_SET}", "b needs the environment variable NOT_SET, which is not set")]
    [InlineData("b = [h:1]", "unexpected ':' in the value of b; put the value in double quotes")]
    [InlineData("b = p@ss", "unexpected '@' in the value of b")]
    [InlineData("b = 1 c = 2", "unexpected '=' in the value of b")]
    [InlineData("b = \"x", "unterminated quoted string")]
    [InlineData("b = \"C:\\data\"", "unknown escape sequence")]
    [InlineData("b 1\nc = 2", "expected '=' or '{' after b 1")]
    [InlineData("b += x", "+= is not supported")]
    [InlineData("a = ${a} [x]", "a refers to itself")]
    [InlineData("} b {", "unexpected '}'")]
    [InlineData("include \"none.conf\"", "the included file cannot be read")]
    [InlineData("include \"node.conf\"", "node.conf includes itself")]
    public void An_error_names_its_line_and_cause(string line, string expected) =>
        Assert.StartsWith(
            $"{_directory["node.conf"]}:2: {expected}",
            Assert.Throws<SettingsException>(() => Load($"a = [1]\r\n{line}")).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("FAILOVER")]
    [InlineData("AKKA")]
    public void A_variable_named_like_a_section_is_ignored(string name)
    {
        var host = new ConfigurationBuilder().AddInMemoryCollection([new(name, "/usr/bin/failover")]).Build();

        Assert.Equal("app1", SettingsTests.Read([.. HostSettings.In(host)]).Node.Value);
        Assert.Throws<SettingsException>(() => CommandLine.Parse(["--set", $"{name.ToLowerInvariant()}=x"]));
    }

    [Fact]
    public void An_empty_list_is_shown_as_it_is_written() =>
        Assert.Contains("a = []", EffectiveConfiguration.Show(Load("a = []")).Split('\n'));

    private Config Load(string text)
    {
        File.WriteAllText(_directory["node.conf"], text);
        return ConfigurationLoader.Load(_directory["node.conf"], []);
    }
}
