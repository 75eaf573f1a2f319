namespace Failover.EndToEnd;

/// <summary>A node that is asked to end does so at any moment, and in any shortage.</summary>
[Trait("Tier", "Slow")]
public sealed class ExitTests
{
    [Fact]
    public async Task A_node_whose_output_nobody_reads_serves_and_ends()
    {
        // The node itself holds the pipe open for reading, and never reads. `yes` fills it, and ends with the node.
        await using var node = new LoneNode("mkfifo pipe; exec 3<>pipe >pipe 2>&1; yes 3<&- &");
        using var http = new HttpClient();
        await LoneNode.Until(http, $"http://127.0.0.1:{node.Http}/primary");

        Assert.InRange(await node.End(), 0, 1);
    }

    [Fact]
    public async Task A_request_to_end_counts_while_a_node_that_was_taken_out_ends_its_run()
    {
        using var directory = new TemporaryDirectory();
        var (busy, seen) = (directory["busy"], directory["seen"]);
        await using var formation = await LocalFormation.Start(
            "--set",
            "failover.application.become-primary=[\"true\"]",
            "--set",
            $"failover.application.become-standby=[sh, -c, \"while test -e {busy}; do touch {seen}; sleep 0.05; done\"]"
        );
        var before = await formation.Until(Entry, c => c.AllAreMembers() && c.Serves(), "all are members", MaxWait);
        var primary = before.Primary()!;
        var process = formation.ProcessOf(primary);

        await File.WriteAllTextAsync(busy, "");
        using var down = await formation.Http.PostAsync($"{formation.Node(Entry).Http}/members/{primary}/down", null);
        down.EnsureSuccessStatusCode();
        await Until(() => Task.FromResult(File.Exists(seen)), "its application becomes a standby");
        process.Terminate();
        File.Delete(busy);

        await process.WaitForExit();
    }
}
