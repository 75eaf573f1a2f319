using Failover.Core;
using Failover.Simulation;
using Xunit.Sdk;

namespace Failover.Mutants.Tests;

/// <summary>Each mutant fails the unit test of the rule that it breaks.</summary>
public sealed class MutantTests
{
    public static TheoryData<string> Names => [.. MutantTable.All.Select(row => row.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public void The_test_of_its_rule_passes_without_it_and_fails_with_it(string mutant)
    {
        var row = MutantTable.All.Single(row => row.Name == mutant);
        var test = new UnitTest(row.Test);

        // The control runs first, so static fields are never initialized under a mutant.
        Assert.Null(test.Run());
        var failure = With(mutant, test.Run);

        Assert.True(failure is not null, $"{row.Test} passes although {row.Mistake}. It must check: {row.Rule}.");
        Assert.True(failure is XunitException, $"{row.Test} does not fail on an assertion: {failure}");
        Assert.False(UnitTest.IsInSetup(failure), $"{row.Test} fails before it checks its rule: {failure}");
    }

    [Fact]
    public void The_table_has_exactly_one_row_for_each_guard()
    {
        var guards = typeof(Mutant).GetProperties().Where(property => property.PropertyType == typeof(bool)).ToArray();
        string[] Enabled() => [.. guards.Where(guard => (bool)guard.GetValue(null)!).Select(guard => guard.Name)];

        Assert.Empty(Enabled());
        Assert.Equal(
            guards.Select(guard => guard.Name).Order(),
            MutantTable.All.Select(row => Assert.Single(With(row.Name, Enabled))).Order()
        );
    }

    private static T With<T>(string mutant, Func<T> action)
    {
        Mutant.Active = mutant;
        try
        {
            return action();
        }
        finally
        {
            Mutant.Active = null;
        }
    }
}
