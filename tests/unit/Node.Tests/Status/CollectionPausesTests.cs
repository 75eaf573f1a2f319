using Failover.Core.Consensus;

namespace Failover.Node.Tests.Status;

public sealed class CollectionPausesTests
{
    private static readonly NodeId Self = new("app1");
    private static readonly ChangeAuthor Author = new(new WallTime(5_000), new NodeId("monitor1"));

    /// <summary>It has an earlier failover away from this node.</summary>
    private static readonly FormationState Before = new FormationState(
        Formations.Id,
        0,
        [Author.By],
        ImmutableSortedDictionary<PartitionId, View>.Empty,
        false,
        [],
        []
    ).Next(Author, DecisionKind.Failover, "earlier", from: Self);

    private readonly CollectionPauses _pauses = new(Self);

    [Fact]
    public void A_pause_is_added_once_to_the_failover_that_follows_it()
    {
        var after = Before.Next(Author, DecisionKind.Failover, "silent", from: Self, evidence: ["no heartbeat"]);
        _pauses.Step(Before, Ms(1_000));
        Assert.Null(_pauses.Step(Before, Ms(1_412)));

        var change = Assert.IsAssignableFrom<Change>(_pauses.Step(after, Ms(1_415)));

        var explained = Assert.IsType<ChangeResult.Next>(change.ApplyTo(after, Author)).State;
        Assert.Equal(
            ["", "no heartbeat; garbage collections stopped app1 for 415 ms around that time"],
            explained.History.Select(entry => string.Join("; ", entry.Evidence))
        );
        Assert.IsType<ChangeResult.Unchanged>(change.ApplyTo(explained, Author));
        Assert.Null(_pauses.Step(explained, Ms(1_420)));
    }

    [Theory]
    [InlineData("app2", 400, 1)]
    [InlineData("app1", 40, 1)]
    [InlineData("app1", 400, 4)]
    public void Another_nodes_failover_a_short_pause_and_an_old_one_are_left_alone(string from, int paused, int steps)
    {
        _pauses.Step(Before, TimeSpan.Zero);
        for (var i = 0; i < steps; i++)
            _pauses.Step(Before, Ms(paused));

        Assert.Null(_pauses.Step(Before.Next(Author, DecisionKind.Failover, from: new(from)), Ms(paused)));
    }

    private static TimeSpan Ms(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);
}
