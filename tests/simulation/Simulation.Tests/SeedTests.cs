using Failover.Simulation.Scenarios;
using Failover.Simulation.Searching;

namespace Failover.Simulation.Tests;

/// <summary>The random search on one formation. Every assertion here holds for any seed.</summary>
public sealed class SeedTests
{
    public static TheoryData<string> ProfileNames => [.. Profiles.All.Select(profile => profile.Name)];

    [Theory]
    [MemberData(nameof(ProfileNames))]
    public void A_profile_runs_without_a_violation_and_takes_the_same_steps_every_time(string name)
    {
        var profile = Profiles.All.Single(p => p.Name == name);

        var (first, second) = (profile.Run(seed: 1, mutant: null), profile.Run(seed: 1, mutant: null));

        Assert.Null(first.What);
        Assert.True(first.Steps > 1_000);
        Assert.True(first.Acknowledged > 0);
        Assert.Equal(first with { Coverage = second.Coverage }, second);
    }

    [Fact]
    public void Consecutive_seeds_give_each_profile_its_share()
    {
        var cycle = Enumerable.Range(4_711, Profiles.All.Sum(p => p.Weight));

        var seeds = cycle.CountBy(seed => Profile.Of((ulong)seed, Profiles.All).Name);

        Assert.Equal(Profiles.All.ToDictionary(p => p.Name, p => p.Weight), seeds.ToDictionary());
    }

    [Fact]
    public void Every_kind_of_fault_is_drawn()
    {
        var faults = Profiles.All.SelectMany(p => Enumerable.Range(1, 500).SelectMany(s => p.Draw((ulong)s).Faults));

        Assert.Equal(Enum.GetValues<FaultKind>(), faults.Select(f => f.Kind).Distinct().Order());
    }

    [Fact]
    public void Clients_get_their_writes_acknowledged_while_things_go_wrong()
    {
        var scenario = Plain.Scenario with
        {
            Loss = 0.02,
            Faults = [Plain.Fault(1_000, FaultKind.Crash), Plain.Fault(2_000, FaultKind.CutOff)],
        };

        Assert.True(Campaign.Run(scenario, mutant: null).Acknowledged > 20);
    }

    [Fact]
    public void A_violation_fails_the_search_and_prints_a_command_that_replays_it()
    {
        var (exit, output) = Run("--profile upgrade --mutant ack-before-standby --seeds 10");
        var command = output.Split('\n').First(line => line.Contains("dotnet run", StringComparison.Ordinal));

        var replay = Run(command.Split(" -- ")[1]);

        Assert.Equal((1, 1), (exit, replay.Exit));
        Assert.Contains("--profile upgrade --mutant ack-before-standby --replay ", command, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--profile nonsense", "Unknown profile nonsense")]
    [InlineData("--sites --mutant no-fencing", "Unknown mutant no-fencing")]
    [InlineData("--seeds 0", "--seeds needs a positive number")]
    [InlineData("--from", "--from needs a value")]
    public void Invalid_options_are_refused(string arguments, string message)
    {
        var (exit, output) = Run(arguments);

        Assert.Equal(2, exit);
        Assert.StartsWith(message, output, StringComparison.Ordinal);
    }

    [Fact]
    public void The_mutant_report_counts_only_seeds_that_are_clean_without_the_mutant()
    {
        // Seeds 2 and 4 fail with the mutant, but seed 4 also fails without it.
        var profile = new FakeProfile(
            (seed, mutant) => new Outcome(seed == 4 || (seed == 2 && mutant is not null) ? "a rule" : null, "", 0, 0, 0)
        );
        using var output = new StringWriter();

        new MutantReport([profile], from: 1, seeds: 5, enough: 3).Print(["bug"], output);

        Assert.Contains("| `bug` | fake 1/5 | a rule | 0 |", output.ToString(), StringComparison.Ordinal);
    }

    private static (int Exit, string Output) Run(string arguments)
    {
        using var output = new StringWriter();
        return (CommandLine.Run(arguments.Trim().Split(' '), output), output.ToString());
    }
}
