using System.Diagnostics;

namespace Failover.EndToEnd;

/// <summary>What runs behind <c>failover gate</c>, when nobody can end it in good order.</summary>
[Collection(StandardFormation.Name)]
[Trait("Tier", "Slow")]
public sealed class GateTests(StandardFormation formations) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("failover-").FullName;

    [Fact]
    public async Task A_worker_is_killed_with_its_gate_and_the_next_one_starts_without_a_wait()
    {
        var (formation, cluster) = await formations.Whole();
        var node = formation.Node(cluster.Primary()!).Http;
        var file = Path.Combine(_folder, "worker");
        using var first = Gate(node, "5", file);
        await Until(() => Task.FromResult(File.Exists(file)), "a worker runs");
        var worker = await File.ReadAllTextAsync(file);
        Assert.True(Runs(worker));
        await Until(
            async () =>
                (await formation.Http.GetStringAsync($"{node}/state")).Contains("\"gate-", StringComparison.Ordinal),
            "the map knows that nothing older runs"
        );

        ProcessSignal.Kill(first.Id);

        await Until(() => Task.FromResult(!Runs(worker)), "the worker is gone");
        File.Delete(file);
        // The same command: its gate may wait for an hour, and need not.
        using var second = Gate(node, "3600", file);
        await Until(() => Task.FromResult(File.Exists(file)), "the next worker runs");
        ProcessSignal.Kill(second.Id);
        worker = await File.ReadAllTextAsync(file);
        await Until(() => Task.FromResult(!Runs(worker)), "that worker is gone, too");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static Process Gate(string node, string grace, string file) =>
        Process.Start(
            CommandLine.Executable,
            [
                .. (string[])["gate", "--endpoint", node, "--grace", grace, "--"],
                .. (string[])["sh", "-c", $"sleep 1000 & echo $! > {file}.new; mv {file}.new {file}; wait"],
            ]
        );

    private static bool Runs(string pid) => ProcessExit.IsRunning(int.Parse(pid, provider: null));
}
