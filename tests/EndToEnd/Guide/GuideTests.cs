using System.Globalization;
using System.Text.RegularExpressions;

namespace Failover.EndToEnd.Guide;

/// <summary>Does what "Three machines" in docs/operations.md and docs/tls.md says, on three machines, with the guide's own commands.</summary>
[Trait("Tier", "Slow")]
public sealed partial class GuideTests : IAsyncLifetime
{
    private const int Count = 3;

    private readonly HostNetwork _network = new("failover-g", "10.79.54", Count);
    private readonly DirectoryInfo _common = Directory.CreateTempSubdirectory("failover-");
    private Machine[] _machines = [];

    /// <summary>Where the worker has run so far, in this order.</summary>
    private string[] Runs =>
        Path.Combine(_common.FullName, "runs") is var file && File.Exists(file) ? File.ReadAllLines(file) : [];

    public Task InitializeAsync()
    {
        _network.Make();
        _machines = [.. Enumerable.Range(0, Count).Select(i => new Machine(_network.On(i), _common.FullName))];
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        foreach (var machine in _machines)
            await machine.DisposeAsync();
        _network.Remove();
        _common.Delete(recursive: true);
    }

    [GuideFact]
    public async Task Three_machines_are_set_up_and_survive_a_loss_as_the_guide_says()
    {
        var commands = GuidePage.Commands("operations.md");
        Assert.Equal(5, commands.Length);
        var (install, look, balance, write, work) = (commands[0], commands[1], commands[2], commands[3], commands[4]);

        await Install(install, look);
        await OnAll(machine => machine.Run(balance));

        await SurviveLoss(look, write, work);
    }

    [GuideFact]
    public async Task Three_machines_switch_to_TLS_with_a_secret_and_a_token_and_survive_a_loss()
    {
        var (plain, secure) = (GuidePage.Commands("operations.md"), GuidePage.Commands("tls.md"));
        Assert.Equal(5, secure.Length);
        var (install, look, balance, work) = (plain[0], plain[1], plain[2], plain[4]);
        var (issue, configure, start, secureBalancer, write) = (secure[0], secure[1], secure[2], secure[3], secure[4]);
        await Install(install, look);
        await _machines[0].Run("failover put written before");

        await _machines[0].Run($"cd /mnt\n{For(0, issue)}");
        await OnAll(machine => machine.Run($"cp -r /mnt/node-? .\n{configure}"));
        await OnAll(machine => machine.Run(start));
        await SeeAll(look);
        await _machines[0].Run(balance + secureBalancer);

        await SurviveLoss(look, write, work);
        Assert.Equal("before", await _machines[0].Run("failover get written"));
        var anonymous = await _machines[0].Try("curl -fsS --cacert /mnt/ca.crt https://node-1:8080/state");
        Assert.Contains("401", anonymous.Output, StringComparison.Ordinal);
        var plaintext = await _machines[0].Try("failover status --endpoint http://node-1:8080 --timeout 1");
        Assert.NotEqual(0, plaintext.ExitCode);
    }

    private async Task Install(string install, string look)
    {
        // The guide takes for granted: the archive, systemd and a program that must run once.
        var folder = Path.Combine(AppContext.BaseDirectory, "Guide");
        await OnAll(m =>
            m.Run(
                $"cp {Release}/failover-*-linux-x64.tar.gz .; install {folder}/systemctl {folder}/worker /usr/local/bin"
            )
        );
        await Task.WhenAll(_machines.Select((machine, i) => machine.Run(For(i, install))));
        await SeeAll(look);
    }

    /// <summary>Kills the node on which the worker runs, and expects writes and the worker to continue.</summary>
    private async Task SurviveLoss(string look, string write, string work)
    {
        await OnAll(machine => machine.Run(work));
        await Until(() => Task.FromResult(Runs.Length > 0), "a worker runs");
        await _machines[0].Run(write);

        var (before, lost) = (Runs.Length, Runs[^1]);
        await _machines[int.Parse(lost["node-".Length..], CultureInfo.InvariantCulture)]
            .Run("kill -KILL $(cat /run/failover.main)");
        // The later commands of the block may address the killed node.
        var put = write[..write.IndexOf('\n', write.IndexOf("failover put", StringComparison.Ordinal))];
        await _machines[0].Run(put.Replace("green", "red", StringComparison.Ordinal));

        await Until(() => Task.FromResult(Runs.Length > before && Runs[^1] != lost), "a worker runs elsewhere");
        await SeeAll(look);
        await OnAll(async machine => Assert.Equal("red", await machine.Run("failover get color")));
        // The worker would have said so, had there been two at once.
        Assert.All(Runs, run => Assert.Matches("^node-[0-2]$", run));
    }

    private static string Release => Path.GetFullPath(GuideFactAttribute.Release!);

    private Task OnAll(Func<Machine, Task> act) => Task.WhenAll(_machines.Select(act));

    /// <summary>One machine after the other: a command that is repeated takes the processor from nodes that start.</summary>
    private async Task SeeAll(string look)
    {
        foreach (var machine in _machines)
        {
            var status = "";
            var failure = await Record.ExceptionAsync(() =>
                Until(
                    async () =>
                    {
                        (var exitCode, status, _) = await machine.Try(look);
                        return exitCode == 0 && Primary.Count(status) == 1 && Standby.Count(status) == Count - 1;
                    },
                    "a primary and two standbys in sync"
                )
            );
            if (failure is not null)
                Assert.Fail($"{failure.Message}\n{status}\n{await machine.Run("tail -n 30 /var/log/failover.log")}");
        }
    }

    /// <summary>The guide has the lines of the first machine, and other addresses.</summary>
    private string For(int machine, string commands)
    {
        commands = Own.Replace(commands, line => line.Value[..^1] + machine);
        for (var i = 0; i < Count; i++)
            commands = commands.Replace($"10.0.0.1{i}", _network.Address(i), StringComparison.Ordinal);
        return commands;
    }

    [GeneratedRegex("^FAILOVER_(NODE|ADDRESS)=.*0$", RegexOptions.Multiline)]
    private static partial Regex Own { get; }

    [GeneratedRegex(@"^node-\d .* primary +primary ", RegexOptions.Multiline)]
    private static partial Regex Primary { get; }

    [GeneratedRegex(@"^node-\d .* standby +standby ", RegexOptions.Multiline)]
    private static partial Regex Standby { get; }
}
