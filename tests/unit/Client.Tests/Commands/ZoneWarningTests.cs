using Failover.Client.Api;
using Failover.Client.Commands;

namespace Failover.Client.Tests.Commands;

public sealed class ZoneWarningTests
{
    [Theory]
    [InlineData("a a b", "zone a holds 2 of 3 voters, so its loss would stop all writes")]
    [InlineData("a a b b c", null)]
    [InlineData("a a a", null)]
    public void One_of_several_zones_should_not_hold_a_majority_of_the_voters(string zones, string? warning) =>
        Assert.Equal(
            warning,
            NodeCommands.ZoneWarning([
                .. zones
                    .Split(' ')
                    .Select((zone, i) => new MemberDocument($"app{i}", "active", zone, true, true, 1, 0)),
            ])
        );
}
