using Failover.Core.Application;
using Failover.Core.Voting;
using Failover.Node.Api;

namespace Failover.Node.Tests.Application;

public sealed class ReinitTests
{
    [Theory]
    [InlineData("b", "1 a b", true, null)]
    [InlineData("b", "1 a", true, null)]
    [InlineData("a", "1 a b", true, "a is the primary")]
    [InlineData("b", "1 b", false, "b is the last eligible node")]
    [InlineData("b", "1 a b", false, "the application on a does not serve, so it cannot be copied")]
    [InlineData("c", "1 a b", true, "c is unreachable, or has no handler that reports")]
    public void Only_a_standby_of_a_serving_primary_is_copied(string node, string set, bool serves, string? refusal)
    {
        var evidence = new ApplicationEvidence(
            new("a"),
            [
                Report("a", ServerRole.Primary, serves ? TermState.Serving : TermState.Failed),
                Report("b", ServerRole.Standby, TermState.None),
            ]
        );

        Assert.Equal(refusal, ReinitOperation.WhyNot(new(node), new("a"), evidence));

        NodeReport Report(string name, ServerRole role, TermState state) =>
            new(new(name), new(1), null, 1, false, [])
            {
                Application = new(new(role), EligibleSet.Parse(set, version: 1), new(1), state),
            };
    }
}
