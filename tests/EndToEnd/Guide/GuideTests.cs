using System.Globalization;
using System.Text.RegularExpressions;

namespace Failover.EndToEnd.Guide;

/// <summary>Does what "Three machines" in docs/operations.md says, on three machines, with the guide's own commands.</summary>
[Trait("Tier", "Slow")]
public sealed partial class GuideTests : IAsyncLifetime
{
    private const int Count = 3;

    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Guide");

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
        var commands = Commands(await File.ReadAllTextAsync(Path.Combine(Folder, "operations.md")));
        Assert.Equal(5, commands.Length);
        var (install, look, balance, write, work) = (commands[0], commands[1], commands[2], commands[3], commands[4]);

        // The guide takes for granted: the archive, systemd and a program that must run once.
        await OnAll(m =>
            m.Run(
                $"cp {Release}/failover-*-linux-x64.tar.gz .; install {Folder}/systemctl {Folder}/worker /usr/local/bin"
            )
        );
        await Task.WhenAll(_machines.Select((machine, i) => machine.Run(For(i, install))));
        await SeeAll(look);
        await OnAll(machine => machine.Run(balance));
        await OnAll(machine => machine.Run(work));
        await Until(() => Task.FromResult(Runs.Length > 0), "a worker runs");
        await _machines[0].Run(write);

        var (before, lost) = (Runs.Length, Runs[^1]);
        await _machines[int.Parse(lost["node-".Length..], CultureInfo.InvariantCulture)]
            .Run("kill -KILL $(cat /run/failover.main)");
        await _machines[0].Run(write.Replace("green", "red", StringComparison.Ordinal));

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
            await Until(
                async () =>
                    await machine.Try(look) is { ExitCode: 0, Output: var status }
                    && Primary.Count(status) == 1
                    && Standby.Count(status) == Count - 1,
                "a primary and two standbys in sync"
            );
    }

    /// <summary>The commands in the guide's section, one text for each block.</summary>
    private static string[] Commands(string guide) =>
        [.. Block.Matches(Section.Match(guide).Value).Select(block => block.Groups[1].Value)];

    /// <summary>The guide has the lines of the first machine, and other addresses.</summary>
    private string For(int machine, string commands)
    {
        commands = Own.Replace(commands, line => line.Value[..^1] + machine);
        for (var i = 0; i < Count; i++)
            commands = commands.Replace($"10.0.0.1{i}", _network.Address(i), StringComparison.Ordinal);
        return commands;
    }

    [GeneratedRegex(@"^## Three machines$.*?^## ", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Section { get; }

    [GeneratedRegex(@"^```\n(.*?)^```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block { get; }

    [GeneratedRegex("^FAILOVER_(NODE|ADDRESS)=.*0$", RegexOptions.Multiline)]
    private static partial Regex Own { get; }

    [GeneratedRegex(@"^node-\d .* primary +primary ", RegexOptions.Multiline)]
    private static partial Regex Primary { get; }

    [GeneratedRegex(@"^node-\d .* standby +standby ", RegexOptions.Multiline)]
    private static partial Regex Standby { get; }
}
