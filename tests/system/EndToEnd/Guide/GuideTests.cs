using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Failover.EndToEnd.Guide;

/// <summary>Runs the commands of the manual's task pages against a release, with a network namespace for each machine.</summary>
/// <remarks>The operator's workstation is <c>/mnt</c> on node-0. A copy from there stands for <c>scp</c>.</remarks>
[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed partial class GuideTests(ITestOutputHelper output) : IAsyncLifetime
{
    /// <summary>Three for the installation, one to add, and one as a replacement.</summary>
    private const int Hosts = 5;

    private readonly HostNetwork _network = new("failover-g", "10.79.54", Hosts);
    private readonly DirectoryInfo _common = Directory.CreateTempSubdirectory("failover-");
    private readonly Stopwatch _elapsed = Stopwatch.StartNew();
    private Machine[] _machines = [];

    /// <summary>The machines that are expected to be in the formation.</summary>
    private List<Machine> _members = [];

    private static GuidePage Installation => GuidePage.Section("install.md", "Three machines");

    private static GuidePage Balancer => GuidePage.Section("install.md", "Add a load balancer");

    private Machine First => _machines[0];

    /// <summary>The nodes on which the worker has run, in order.</summary>
    private string[] Runs =>
        Path.Combine(_common.FullName, "runs") is var file && File.Exists(file) ? File.ReadAllLines(file) : [];

    public ValueTask InitializeAsync()
    {
        _network.Make();
        _machines =
        [
            .. Enumerable.Range(0, Hosts).Select(i => new Machine($"node-{i}", _network.On(i), _common.FullName)),
        ];
        _members = [.. _machines[..3]];
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var machine in _machines)
            await machine.DisposeAsync();
        _network.Remove();
        _common.Delete(recursive: true);
    }

    [GuideFact]
    public async Task A_formation_is_installed_changed_and_restored_as_the_manual_says()
    {
        await Stage("install", Install);
        await First.Run("failover put written before");

        await Stage("check access", AssertSecured);
        await Stage("kill", () => SurviveKill(Balancer.Step("Write a key")));
        await Stage("add a node", AddNode);
        await Stage("replace a node", ReplaceNode);
        await Stage("remove a node", RemoveNode);
        await Stage("rotate a token", RotateToken);
        await Stage("renew a certificate", RenewCertificate);
        await Stage("back up and restore", BackUpAndRestore);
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
            foreach (var machine in _members)
                output.WriteLine($"{machine.Name}:\n{(await machine.Try("tail -n 30 /var/log/failover.log")).Output}");
            throw;
        }
    }

    private async Task Install()
    {
        await Task.WhenAll(_members.Select(Prepare));
        await OnWorkstation(WithAddresses(Installation.Step("Generate the credentials")));
        await Task.WhenAll(_members.Select(Configure));
        await OnMembers(Installation.Step("Start the node"));
        await AwaitInSync(_members);
    }

    /// <summary>Installs the programs.</summary>
    private async Task Prepare(Machine machine)
    {
        // The manual assumes the archive, systemd and a worker.
        var (release, tools) = (Path.GetFullPath(GuideFactAttribute.Release!), $"{AppContext.BaseDirectory}/Guide");
        await machine.Run(
            $"cp {release}/failover-*-linux-x64.tar.gz .; install {tools}/systemctl {tools}/worker /usr/local/bin"
        );
        await machine.Run(Installation.Step("Install the archive"));
        await machine.Run(WithAddresses(Installation.Step("Make the names resolvable")));
    }

    private Task Configure(Machine machine) =>
        machine.Run(
            For(machine, $"cp -r /mnt/credentials/node-0 .\n{Installation.Step("Configure the node")}", example: 0)
        );

    /// <summary>Kills the node on which the worker runs, and expects writes and the worker to continue.</summary>
    private async Task SurviveKill(string write)
    {
        await First.Run(Balancer.Step("Configure HAProxy"));
        await OnMembers(GuidePage.Section("install.md", "Run a singleton worker").Commands);
        await Until(() => Task.FromResult(Runs.Length > 0), "a worker runs");
        await First.Run(write);
        Assert.Equal("green", await First.Run("failover get color"));

        var (before, lost) = (Runs.Length, Runs[^1]);
        await _members.Single(machine => machine.Name == lost).Run("kill -KILL $(cat /run/failover.main)");
        await First.Run(write.Replace("green", "red", StringComparison.Ordinal));

        await Until(() => Task.FromResult(Runs.Length > before && Runs[^1] != lost), "a worker runs elsewhere");
        await AwaitInSync(_members);
        foreach (var machine in _members)
            Assert.Equal("red", await machine.Run("failover get color"));
        // A second worker would have added another kind of line.
        Assert.All(Runs, run => Assert.Matches("^node-[0-2]$", run));
    }

    private Task<string[]> OnMembers(string commands) =>
        Task.WhenAll(_members.Select(machine => machine.Run(commands)));

    private Task<string> OnWorkstation(string commands) => First.Run($"cd /mnt\n{commands}");

    private static async Task<JsonNode> Json(Machine machine, string command) =>
        JsonNode.Parse(await machine.Run(command))!;

    /// <summary>Asks one machine at a time, because a polled command takes CPU time from starting nodes.</summary>
    private async Task AwaitInSync(IEnumerable<Machine> observers)
    {
        var check = Installation.Step("Check the formation");
        foreach (var machine in observers)
        {
            var status = "";
            var failure = await Record.ExceptionAsync(() =>
                Until(
                    async () =>
                    {
                        (var exitCode, status, _) = await machine.Try(check);
                        return exitCode == 0
                            && Primary.Count(status) == 1
                            && Standby.Count(status) == _members.Count - 1;
                    },
                    $"{machine.Name} reports a primary, and all other members in sync"
                )
            );
            if (failure is not null)
                Assert.Fail($"{failure.Message}\n{status}");
        }
    }

    /// <summary>Adapts commands that the manual shows for the node with the number <paramref name="example"/>.</summary>
    private string For(Machine machine, string commands, int example) =>
        WithAddresses(
            commands
                .Replace($"node-{example}", machine.Name, StringComparison.Ordinal)
                .Replace($"10.0.0.1{example}", $"10.0.0.1{Array.IndexOf(_machines, machine)}", StringComparison.Ordinal)
        );

    private string WithAddresses(string commands) =>
        ExampleAddress.Replace(commands, address => _network.Address(address.Value[^1] - '0'));

    [GeneratedRegex(@"\b10\.0\.0\.1\d\b")]
    private static partial Regex ExampleAddress { get; }

    [GeneratedRegex(@"^node-\d .* primary +primary ", RegexOptions.Multiline)]
    private static partial Regex Primary { get; }

    [GeneratedRegex(@"^node-\d .* standby +standby ", RegexOptions.Multiline)]
    private static partial Regex Standby { get; }
}
