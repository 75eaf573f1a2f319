using System.Diagnostics;

namespace Failover.EndToEnd;

/// <summary>A node that is asked to end does so at any moment, and in any shortage.</summary>
[Trait("Tier", "Slow")]
public sealed class EndingTests
{
    [Fact]
    public async Task A_node_whose_output_nobody_reads_serves_and_ends()
    {
        // The first program fills the pipe, and waits with it for a reader who never comes.
        await using var node = new LoneNode("yes &");
        using var http = new HttpClient();
        await LoneNode.Until(http, $"http://127.0.0.1:{node.Http}/primary");

        Assert.InRange(await node.End(), 0, 1);
    }

    [Fact]
    public async Task A_request_to_end_counts_while_a_node_that_was_taken_out_ends_its_run()
    {
        var directory = Directory.CreateTempSubdirectory("failover-");
        var (busy, seen) = (Path.Combine(directory.FullName, "busy"), Path.Combine(directory.FullName, "seen"));
        await using var formation = await LocalFormation.Start(
            "--set",
            "failover.application.become-primary=[\"true\"]",
            "--set",
            $"failover.application.become-standby=[sh, -c, \"while test -e {busy}; do touch {seen}; sleep 0.05; done\"]"
        );
        var before = await formation.Until(Entry, c => c.AllAreMembers() && c.Serves(), "all are members", Patience);
        var primary = before.Primary()!;
        using var process = Process.GetProcessById(formation.Node(primary).Pid!.Value);

        await File.WriteAllTextAsync(busy, "");
        using var down = await formation.Http.PostAsync($"{formation.Node(Entry).Http}/members/{primary}/down", null);
        down.EnsureSuccessStatusCode();
        await Until(() => Task.FromResult(File.Exists(seen)), "its application becomes a standby");
        using (var kill = Process.Start("/bin/sh", ["-c", $"kill -TERM {process.Id}"]))
            await kill.WaitForExitAsync();
        File.Delete(busy);

        await process.WaitForExitAsync().WaitAsync(Patience);
        directory.Delete(recursive: true);
    }
}
