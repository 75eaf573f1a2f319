using System.Text;
using Failover.Client.Api;

namespace Failover.Client.Tests.Commands;

public sealed class UpdateFileTests
{
    private const string Written = """{"version":7,"epoch":2,"updated":2}""";

    [Theory]
    [InlineData("export A=1", "1")]
    [InlineData("  export\tA=a#b  # note", "a#b")]
    [InlineData("export A=", "")]
    [InlineData(@"export A='$x '\''y'\'z;", "$x 'y'z")]
    [InlineData("""declare -x A="say \"hi\" \$ C:\dir" """, """say "hi" $ C:\dir""")]
    public void An_export_line_is_read_as_a_shell_reads_it(string line, string value) =>
        Assert.Equal([new("A", value)], UpdateFile.Parse([line], "env", Assert.Fail));

    [Theory]
    [InlineData("export A=$HOME")]
    [InlineData("export A=\"$(date)\"")]
    [InlineData("export A=1 B=2")]
    [InlineData("export A='open")]
    public void An_export_line_that_needs_a_shell_is_refused(string line) =>
        Assert.Equal(
            "env:1: only a shell can evaluate the value of A; put it in single quotes; nothing was applied",
            Assert.Throws<CommandException>(() => UpdateFile.Parse([line], "env")).Message
        );

    [Theory]
    [InlineData("set a", "1", "the key includes every word before '='")]
    [InlineData(";a", "1", "this line is stored as a key; only # starts a comment")]
    [InlineData("a", "\"1\"", "the quotes are stored too")]
    [InlineData("a", " 1", "the space after '=' is part of the value")]
    [InlineData("a", "1 # one", "the text after '#' is part of the value")]
    public async Task A_line_in_another_dialect_is_stored_literally_with_one_warning(
        string key,
        string value,
        string warning
    )
    {
        using var directory = new TemporaryDirectory();
        var file = directory.Write("env", $"# two\n{key}={value}\n{key}2={value}\n");
        await using var node = await FakeNode.StartAsync(Written);

        var run = await CommandRun.AgainstAsync(node, "update", "--file", file);

        Assert.Equal((0, $"failover: warning: {file}:2: {warning}\n"), (run.ExitCode, run.Error));
        Assert.StartsWith($"{{{ValueText.Quote(key)}:{ValueText.Quote(value)},", node.TheRequest.Body);
    }

    [Fact]
    public async Task A_file_that_Windows_has_saved_gives_the_same_entries()
    {
        using var directory = new TemporaryDirectory();
        var file = Path.Combine(directory.Path, "update.txt");
        await File.WriteAllTextAsync(file, "id=999\r\nname=Paola Núñez\r\n", Encoding.Unicode);
        await using var node = await FakeNode.StartAsync(Written);

        (await CommandRun.AgainstAsync(node, "update", "--file", file)).Succeeds(
            "updated 2 entries (version 7, epoch 2)"
        );

        Assert.Equal("""{"id":"999","name":"Paola N\u00FA\u00F1ez"}""", node.TheRequest.Body);
    }

    [Fact]
    public async Task Another_encoding_changes_nothing_and_the_line_is_named()
    {
        using var directory = new TemporaryDirectory();
        var file = Path.Combine(directory.Path, "update.txt");
        await File.WriteAllTextAsync(file, "id=999\nname=Paola Núñez\n", Encoding.Latin1);
        await using var node = await FakeNode.StartAsync(Written);

        (await CommandRun.AgainstAsync(node, "update", "--file", file)).Fails(
            $"{file}:2: invalid UTF-8, probably Windows-1252: 'name=Paola Núñez'; save it as UTF-8; nothing was applied"
        );

        Assert.Empty(node.Requests);
    }
}
