using System.Diagnostics;

namespace Failover.EndToEnd.Guide;

/// <summary>Runs the commands of the manual's task pages against a release, with a network namespace for each machine.</summary>
[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class GuideTests(ITestOutputHelper output) : IAsyncDisposable
{
    private readonly Stopwatch _elapsed = Stopwatch.StartNew();
    private readonly Datacenter _datacenter = new();

    private static GuidePage Balancer => GuidePage.Section("install.md", "Add a load balancer");

    /// <summary>The nodes on which the worker has run, in order.</summary>
    private string[] Runs => _datacenter.Shared["runs"] is var file && File.Exists(file) ? File.ReadAllLines(file) : [];

    public ValueTask DisposeAsync() => _datacenter.DisposeAsync();

    [GuideFact]
    public async Task A_formation_is_installed_changed_and_restored_as_the_manual_says()
    {
        var (nodes, security, backup) = (
            new NodeTasks(_datacenter),
            new SecurityTasks(_datacenter),
            new BackupTasks(_datacenter)
        );
        await Stage("install", _datacenter.Install);
        await _datacenter.First.Run("failover put written before");

        await Stage("check access", security.AssertSecured);
        await Stage("kill", () => SurviveKill(Balancer.Step("Write a key")));
        await Stage("add a node", nodes.AddNode);
        await Stage("replace a node", nodes.ReplaceNode);
        await Stage("remove a node", nodes.RemoveNode);
        await Stage("rotate a token", security.RotateToken);
        await Stage("renew a certificate", security.RenewCertificate);
        await Stage("back up and restore", backup.BackUpAndRestore);
    }

    /// <summary>Records how long the test has taken, and the nodes' logs if this part of it fails.</summary>
    private async Task Stage(string name, Func<Task> run)
    {
        try
        {
            await run();
            output.WriteLine($"{_elapsed.Elapsed.TotalSeconds:F0} s: {name}");
        }
        catch
        {
            output.WriteLine($"{_elapsed.Elapsed.TotalSeconds:F0} s: {name} failed");
            foreach (var machine in _datacenter.Members)
                output.WriteLine($"{machine.Name}:\n{(await machine.Try("tail -n 30 /var/log/failover.log")).Output}");
            throw;
        }
    }

    /// <summary>Kills the node on which the worker runs, and expects writes and the worker to continue.</summary>
    private async Task SurviveKill(string write)
    {
        await _datacenter.First.Run(Balancer.Step("Configure HAProxy"));
        await _datacenter.OnMembers(GuidePage.Section("install.md", "Run a singleton worker").Commands);
        await Until(() => Task.FromResult(Runs.Length > 0), "a worker runs");
        await _datacenter.First.Run(write);
        Assert.Equal("green", await _datacenter.First.Run("failover get color"));

        var (before, lost) = (Runs.Length, Runs[^1]);
        await _datacenter.Members.Single(machine => machine.Name == lost).Run("kill -KILL $(cat /run/failover.main)");
        await _datacenter.First.Run(write.Replace("green", "red", StringComparison.Ordinal));

        await Until(() => Task.FromResult(Runs.Length > before && Runs[^1] != lost), "a worker runs elsewhere");
        await _datacenter.AwaitInSync(_datacenter.Members);
        foreach (var machine in _datacenter.Members)
            Assert.Equal("red", await machine.Run("failover get color"));
        // A second worker would have added another kind of line.
        Assert.All(Runs, run => Assert.Matches("^node-[0-2]$", run));
    }
}
