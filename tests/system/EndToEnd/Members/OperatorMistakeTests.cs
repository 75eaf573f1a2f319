namespace Failover.EndToEnd.Members;

[Trait("Tier", "Slow")]
public sealed class OperatorMistakeTests
{
    [Fact]
    public async Task Three_equal_nodes_with_a_token_file_start_and_explain_what_they_refuse()
    {
        using var secrets = new TemporaryDirectory();
        var tokens = Path.Combine(secrets.Path, "tokens");
        await File.WriteAllTextAsync(tokens, $"viewer read {new string('r', 32)}\nroot admin {new string('a', 32)}\n");
        string[] where = ["--dir", Path.Combine(secrets.Path, "formation")];
        try
        {
            (
                await Run(
                    "up",
                    "--detach",
                    "--monitors",
                    "0",
                    "--http-port",
                    "0",
                    "--set",
                    $"failover.http.token-file=\"{tokens}\""
                )
            ).Succeeded();

            await Refused("app2 is already a member", "node", "replace", "app1", "app2");
            await Refused("app3 already exists in no zone", "node", "add", "app3", "--zone", "b");

            (await Run("kill", "app2")).Succeeded();
            (await Run("kill", "app3")).Succeeded();
            await Refused("failover recover", "node", "remove", "app2", "--timeout", "2");
        }
        finally
        {
            await Run("down");
        }

        Task<CommandResult> Run(params string[] words) => CommandLine.Run([.. words, .. where]);

        async Task Refused(string why, params string[] words) =>
            Assert.Contains(why, (await Run(words)).Error, StringComparison.Ordinal);
    }
}
