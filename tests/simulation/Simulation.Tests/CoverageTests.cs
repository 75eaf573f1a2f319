using Failover.Linearizability;
using Failover.Simulation.Checks;
using Failover.Simulation.Scenarios;
using Failover.Simulation.Searching;

namespace Failover.Simulation.Tests;

/// <summary>The simulator counts what it did not check, and a search fails if that is too much.</summary>
public sealed class CoverageTests
{
    [Fact]
    public void A_fault_waits_until_it_is_possible()
    {
        var coverage = Run(
            Plain.Fault(1_000, FaultKind.Crash, Aim.Node),
            Plain.Fault(1_100, FaultKind.Pause, Aim.Node)
        );

        Assert.Equal(2, coverage.Faults.Planned);
        Assert.All(coverage.Tallies, tally => Assert.Equal(0, tally.Skipped));
    }

    [Fact]
    public void A_fault_that_stays_impossible_is_counted_with_its_reason()
    {
        var coverage = Run(
            Plain.Fault(1_000, FaultKind.Crash, Aim.Node, forMs: 9_000),
            Plain.Fault(1_100, FaultKind.Pause, Aim.Node)
        );

        Assert.Equal(["Pause: the target is down or frozen"], coverage.Faults.Reasons.Keys);
    }

    [Fact]
    public void A_fault_whose_trigger_never_fires_is_counted()
    {
        // The clients send no scripts.
        var coverage = Run(Plain.Fault(1_000, FaultKind.DeposedDuringScript));

        Assert.Equal(["DeposedDuringScript: its trigger never fired"], coverage.Faults.Reasons.Keys);
    }

    [Fact]
    public void After_a_majority_is_wiped_the_history_is_checked_and_the_progress_check_counts_as_skipped()
    {
        var coverage = Run(Plain.Fault(1_000, FaultKind.WipeMajority, forMs: 1_000));

        Assert.Equal(["a majority of the voters was wiped"], coverage.ProgressChecks.Reasons.Keys);
        Assert.Equal((1, 0), (coverage.Histories.Planned, coverage.Histories.Skipped));
    }

    [Fact]
    public void An_accepted_loss_exempts_only_the_replies_around_it()
    {
        var coverage = Run(Plain.Fault(1_000, FaultKind.LoneAcknowledgement));

        Assert.InRange(coverage.Replies.Skipped, 1, coverage.Replies.Planned / 4);
        Assert.Equal((1, 0), (coverage.Histories.Planned, coverage.Histories.Skipped));
    }

    [Fact]
    public void An_undecided_history_is_counted()
    {
        // The search must try every subset of the concurrent writes before it can reject the read.
        var keys = Enumerable.Range(0, 12).Select(i => $"k{i}").ToArray();
        Operation[] history =
        [
            .. keys.Select((key, i) => new Operation(i, OperationKind.Write, key, 0, 1) { Value = "written" }),
            Operation.Atomic(99, 2, 3, [.. keys.Select(key => new Access.Found(key, null))]),
        ];
        var histories = new Coverage().Histories;

        Assert.Null(HistoryCheck.FindViolation(history, histories, maxStates: 100));
        Assert.Equal((1, 1), (histories.Planned, histories.Skipped));
    }

    [Theory]
    [InlineData("undecided histories", 13, 0)]
    [InlineData("undecided histories", 14, 1)]
    [InlineData("skipped faults", 140, 0)]
    [InlineData("skipped faults", 141, 1)]
    [InlineData("skipped progress checks", 51, 0)]
    [InlineData("skipped progress checks", 52, 1)]
    [InlineData("exempt replies", 78, 0)]
    [InlineData("exempt replies", 79, 1)]
    public void A_search_of_1000_seeds_fails_above_the_limit(string tally, ulong skips, int expectedExit)
    {
        var profile = new FakeProfile(
            (seed, _) =>
            {
                var outcome = new Outcome(null, null, 0, 0, 0);
                var counted = outcome.Coverage.Tallies.Single(t => t.Name == tally);
                counted.Plan();
                if (seed <= skips)
                    counted.Skip("a reason");
                return outcome;
            }
        );
        using var output = new StringWriter();

        var exit = CommandLine.Search(new Campaign([profile], null, output), 1, 1_000, enforcesLimits: true, output);

        Assert.Equal(expectedExit, exit);
        Assert.Contains($"{tally}: {skips} of 1000", output.ToString(), StringComparison.Ordinal);
        Assert.Contains($"{skips} a reason", output.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(100, 1, 900, false)]
    [InlineData(100, 100, 20, true)]
    [InlineData(10_000, 100, 900, false)]
    [InlineData(10_000, 150, 900, true)]
    public void Exempt_replies_exceed_the_limit_only_if_enough_runs_contribute(
        int runs,
        int runsWithLoss,
        int exemptEach,
        bool exceeds
    )
    {
        var search = new Coverage();
        for (var i = 0; i < runs; i++)
        {
            var run = new Coverage();
            run.Replies.Plan(i < runsWithLoss ? Math.Max(exemptEach, 140) : 140);
            if (i < runsWithLoss)
                run.Replies.Skip("a reason", exemptEach);
            search.Add(run);
        }

        Assert.Equal(exceeds, search.Replies.ExceedsLimit);
    }

    [Fact]
    public void A_node_counts_as_replaced_only_while_its_duplicate_runs()
    {
        var scenario = Plain.Scenario with
        {
            FaultsFor = TimeSpan.FromSeconds(30),
            Faults = [Plain.Fault(1_000, FaultKind.Pause, Aim.Node, forMs: 10_000)],
            Outsiders = [new Outsider(OutsiderKind.Twin, 0, TimeSpan.FromSeconds(3))],
        };
        var world = new World(scenario, log: null);
        bool IsReplaced() => world.Machines.Any(m => m.Process?.Replaced.Any() == true);
        world.Start();

        Assert.True(world.RunUntil(TimeSpan.FromSeconds(11), IsReplaced));
        Assert.True(world.RunUntil(world.Now + TimeSpan.FromSeconds(1), () => !IsReplaced()));
    }

    private static Coverage Run(params Fault[] faults)
    {
        var outcome = Campaign.Run(Plain.Scenario with { Faults = faults }, mutant: null);
        Assert.Null(outcome.What);
        return outcome.Coverage;
    }
}
