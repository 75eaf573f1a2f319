using Failover.Core.Tests;
using static Failover.Core.Tests.Cast;

namespace Failover.Monitor.Tests.Policy;

public sealed class BootstrapTests : PolicyStories
{
    private static Change.Create Bootstrap(params View[] views) =>
        new(
            Formation,
            [A, B, C],
            views.Select((v, i) => KeyValuePair.Create(new PartitionId(i), v)).ToImmutableSortedDictionary()
        );

    [Fact]
    public void When_all_voters_are_up_the_formation_is_founded_with_every_empty_replica_in_sync()
    {
        Learns(null);
        Hears(Empty(ReplicaB));
        Spelled.Equal([], Hears(Empty(ReplicaA)));

        Spelled.Equal([Propose(Bootstrap(ViewOf(1, ReplicaA, ReplicaB, ReplicaC)))], Hears(Empty(ReplicaC)));
    }

    [Fact]
    public void Primaries_of_several_partitions_go_round()
    {
        Given(OptionsOf(M, PolicyRole.Monitor, partitions: 2));
        Learns(null);
        Hears(Empty(ReplicaA, 2));
        Hears(Empty(ReplicaB, 2));

        Spelled.Equal(
            [Propose(Bootstrap(ViewOf(1, ReplicaA, ReplicaB, ReplicaC), ViewOf(1, ReplicaB, ReplicaA, ReplicaC)))],
            Hears(Empty(ReplicaC, 2))
        );
    }

    [Fact]
    public void An_empty_majority_waits_for_the_missing_voter()
    {
        Learns(null);
        Hears(Empty(ReplicaA));
        Spelled.Equal([], Hears(Empty(ReplicaB)));

        Spelled.Equal([], After(3_600_000));

        Spelled.Equal([], Hears(With(Empty(ReplicaC), r => r with { Role = ReplicaRole.Starting })));
        Spelled.Equal([Propose(Bootstrap(ViewOf(1, ReplicaA, ReplicaB, ReplicaC)))], Hears(Empty(ReplicaC)));
    }

    [Fact]
    public void An_operator_bootstraps_with_a_majority_but_not_with_a_minority()
    {
        Given(OptionsOf(A, PolicyRole.StandIn));
        Hears(Empty(ReplicaA));
        Spelled.Equal([Refusal("a bootstrap needs a majority of the voters: start b or c")], Bootstraps());

        Hears(Empty(ReplicaB));

        var create = Bootstrap(ViewOf(1, ReplicaA, ReplicaB));
        Spelled.Equal([new PolicyEffect.AnswerWith(Operator, create), Propose(create)], Bootstraps());
    }

    [Fact]
    public void An_operator_cannot_bootstrap_over_a_known_formation()
    {
        Hears(Empty(ReplicaA));
        Hears(Empty(ReplicaB) with { Formation = Formation });
        Spelled.Equal([Refusal("b holds the data of an existing formation")], Bootstraps());

        GivenFormation();
        Spelled.Equal([Refusal("the formation already exists")], Bootstraps());
    }

    [Fact]
    public void Nothing_is_founded_before_the_register_was_read()
    {
        Hears(Empty(ReplicaA));
        Hears(Empty(ReplicaB));

        Spelled.Equal([], Hears(Empty(ReplicaC)));
    }

    [Fact]
    public void A_node_that_remembers_a_formation_proves_that_there_is_one()
    {
        Learns(null);
        Hears(Empty(ReplicaA));
        Hears(Empty(ReplicaB) with { Formation = Formation });

        Spelled.Equal([], Hears(Empty(ReplicaC)));
    }

    [Fact]
    public void A_replica_that_still_starts_is_waited_for()
    {
        Learns(null);
        Hears(Empty(ReplicaA));
        Hears(Empty(ReplicaB));
        Spelled.Equal([], Hears(With(Empty(ReplicaC), r => r with { Role = ReplicaRole.Starting })));

        Spelled.Equal([Propose(Bootstrap(ViewOf(1, ReplicaA, ReplicaB, ReplicaC)))], Hears(Empty(ReplicaC)));
    }

    [Fact]
    public void Replicas_that_hold_something_or_have_not_started_are_left_to_join_later()
    {
        Learns(null);
        Hears(With(Empty(ReplicaA), r => r with { Last = Pos(1, 4) }));
        Hears(With(Empty(ReplicaB), r => r with { Role = ReplicaRole.Starting }));
        Spelled.Equal([], Hears(Empty(ReplicaC)));

        Spelled.Equal([Propose(Bootstrap(ViewOf(1, ReplicaC)))], After(2_000));
    }

    [Fact]
    public void Without_a_single_empty_replica_there_is_nothing_to_found()
    {
        Learns(null);
        Hears(With(Empty(ReplicaA), r => r with { Role = ReplicaRole.Starting }));
        Hears(With(Empty(ReplicaB), r => r with { Role = ReplicaRole.Starting }));
        Spelled.Equal([], Hears(With(Empty(ReplicaC), r => r with { Role = ReplicaRole.Starting })));

        Assert.Equal(Now + Ms(2_000), NextDeadline);
    }

    [Fact]
    public void It_is_proposed_once_and_again_only_when_nobody_knows_how_it_ended()
    {
        var bootstrap = Bootstrap(ViewOf(1, ReplicaA, ReplicaB, ReplicaC));
        Learns(null);
        Hears(Empty(ReplicaA));
        Hears(Empty(ReplicaB));
        Hears(Empty(ReplicaC));
        Spelled.Equal([], Hears(Empty(ReplicaC)));

        Spelled.Equal([Propose(bootstrap)], Ended(bootstrap, new ProposalOutcome.Unknown("no majority")));
        Spelled.Equal([], Ended(bootstrap, new ProposalOutcome.Done(Next(bootstrap))));
        Spelled.Equal([], After(5_000));
    }

    [Theory]
    [InlineData(PolicyRole.StandIn)]
    [InlineData(PolicyRole.Operator)]
    internal void Only_the_monitor_founds(PolicyRole policyRole)
    {
        Given(OptionsOf(A, policyRole));
        Learns(null);
        Hears(Empty(ReplicaA));
        Hears(Empty(ReplicaB));

        Spelled.Equal([], Hears(Empty(ReplicaC)));
        Spelled.Equal([], After(60_000));
    }

    private static OperatorToken Operator => new("an operator");

    private static PolicyEffect.Refuse Refusal(string reason) => new(Operator, reason);

    private ImmutableArray<PolicyEffect> Bootstraps() => Step(new PolicyInput.BootstrapForced(Operator, null));

    private static FormationState Next(Change.Create bootstrap) =>
        Assert.IsType<ChangeResult.Next>(bootstrap.ApplyTo(null, SignedByM)).State;
}
