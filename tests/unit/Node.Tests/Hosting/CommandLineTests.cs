using Failover.Node.Configuration;
using Failover.Node.Hosting;

namespace Failover.Node.Tests.Hosting;

public sealed class CommandLineTests
{
    [Fact]
    public void A_file_and_settings_in_their_order()
    {
        var line = CommandLine.Parse(["--set", "a=1", "--config", "app.conf", "--set", "b=2"]);

        Assert.Equal(("app.conf", false), (line.ConfigFile, line.Help));
        Assert.Equal(["a=1", "b=2"], line.Settings);
    }

    [Theory]
    [InlineData("--help")]
    [InlineData("-h")]
    public void Help_is_all_that_counts_when_it_is_asked_for(string help) =>
        Assert.True(CommandLine.Parse(["--config", "app.conf", help, "--no-such-thing"]).Help);

    [Theory]
    [InlineData("unknown argument '--port'; try --help", "--port", "1")]
    [InlineData("--config needs a value", "--config")]
    [InlineData("--set needs a value", "--set", "a=1", "--set")]
    public void An_unknown_argument_is_named(string expected, params string[] arguments) =>
        Assert.Equal(expected, Assert.Throws<SettingsException>(() => CommandLine.Parse(arguments)).Message);
}
