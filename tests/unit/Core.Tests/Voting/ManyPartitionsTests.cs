using Failover.Core.Detection;
using Failover.Core.Voting;

namespace Failover.Core.Tests.Voting;

/// <summary>A voter's work follows what changes, not the number of partitions.</summary>
public sealed class ManyPartitionsTests : VoterStories
{
    private const int Count = 100;

    private static readonly PartitionId P7 = new(7);

    private static readonly FormationState First = State(1, ViewOf(1, ReplicaB, ReplicaA)) with
    {
        Views = Enumerable
            .Range(0, Count)
            .ToImmutableSortedDictionary(i => new PartitionId(i), _ => ViewOf(1, ReplicaB, ReplicaA)),
    };

    public ManyPartitionsTests()
    {
        NodeStatus = new SharedNodeStatus(Count);
        GivenStarted(new AcceptorState(new Ballot(1, B, new(1)), new Ballot(1, B, new(1)), First), Formation);
        for (var i = 0; i < Count; i++)
            Post(new(i), ReplicaRole.Standby);
        Commits(First);
    }

    [Fact]
    public void Idle_replicas_share_one_list_of_reports_until_they_hang()
    {
        var first = ReportIn(After(25)).Replicas;
        Post(P7, ReplicaRole.Standby);
        Assert.True(first == ReportIn(After(2_000)).Replicas);

        var late = ReportIn(After(990));

        Assert.Equal(Ms(3_015), late.Of(P0)!.Idle);
        Assert.Same(first[7], late.Of(P7));
    }

    [Fact]
    public void A_burst_of_role_changes_shares_heartbeats_and_none_is_lost()
    {
        After(25);
        var beats = 0;
        for (var i = 0; i < Count; i++)
        {
            Post(new(i), ReplicaRole.Primary);
            beats += Step(VoterInput.ReplicaChanged.Instance).OfType<VoterEffect.Beat>().Count();
        }

        Assert.Equal(4, beats);
        Assert.All(ReportIn(After(5.1)).Replicas, report => Assert.Equal(ReplicaRole.Primary, report.Role));
        After(13);
        Assert.Single(Step(VoterInput.ReplicaChanged.Instance).OfType<VoterEffect.Beat>());
    }

    [Fact]
    public void Only_the_replica_whose_view_changed_is_told()
    {
        var next = First with { Version = 2, Views = First.Views.SetItem(P7, ViewOf(2, ReplicaA)) };

        Assert.Equal([P7], Told(Commits(next)));
        Assert.Empty(Told(Commits(next with { Version = 3, Paused = true })));
        Assert.Equal(Count, Told(Commits(next with { Version = 4, Level = new(3) })).Length);
    }

    [Fact]
    public void An_outdated_outcome_follows_the_current_view()
    {
        var change = new Change.RemoveInSync(P7, new(1), ReplicaA, "slow");
        var prepare = Sent<RegisterMessage.Prepare>(Step(new VoterInput.Propose(P7, change, default, Ms(1_000))));
        foreach (var voter in new[] { B, C })
            Step(
                new VoterInput.Received(
                    voter,
                    new RegisterMessage.Promise(prepare.Ballot, new(1, B, new(1)), First, [])
                )
            );
        // The removal is version 2, and version 3 has undone it.
        Assert.Empty(Told(Commits(First with { Version = 3 })));
        Step(new VoterInput.Received(B, new RegisterMessage.Accepted(prepare.Ballot)));

        var effects = Step(new VoterInput.Received(C, new RegisterMessage.Accepted(prepare.Ballot)));

        Assert.Equal(
            new VoterEffect.TellReplica(P7, new ReplicaInput.ViewCommitted(First.Views[P7], 3, null)),
            effects[^2]
        );
        Assert.IsType<VoterEffect.ProposalEnded>(effects[^1]);
    }

    [Fact]
    public void Only_a_newly_promoted_replica_is_reminded_of_a_dead_process()
    {
        After(25);
        Step(new VoterInput.LinkChanged(B, new(1), HeartbeatLinkState.Refused));
        Post(P7, ReplicaRole.Promoting);

        Assert.Equal([P7], Told(Step(VoterInput.ReplicaChanged.Instance)));

        Post(P0, ReplicaRole.Promoting);
        Assert.Equal([P0], Told(After(25)));
    }

    [Fact]
    public void A_node_that_is_no_voter_answers_no_claims()
    {
        var claim = new ReplicaReport(P0, ReplicaB, ReplicaRole.Primary, new(1), Pos(1, 7), 7, false, default, null);
        Assert.Single(Hears(Of(B, version: 1, replicas: claim), LinkB).OfType<VoterEffect.Vote>());

        var without = First with { Version = 2, Voters = [B, C] };
        GivenStarted(new AcceptorState(new Ballot(1, B, new(1)), new Ballot(1, B, new(1)), without), Formation);
        Commits(without);

        var replies = Hears(Of(B, version: 2, replicas: claim), LinkB).OfType<VoterEffect.Vote>();
        Assert.Empty(replies.SelectMany(vote => vote.Responses.Answers));
    }

    [Fact]
    public void A_sparse_report_finds_exactly_its_partitions()
    {
        var report = Of(A, replicas: [.. NodeStatus.Report(Now).Where(r => r.Partition.Value % 3 == 1)]);

        for (var i = -1; i <= Count; i++)
            Assert.Equal(i % 3 == 1 && i < Count ? i : null, report.Of(new(i))?.Partition.Value);
    }

    private void Post(PartitionId partition, ReplicaRole role) =>
        NodeStatus.Post(new ReplicaStatus(partition, ReplicaA, role, new(1), Pos(1, 7), 7, false, null, Now));

    private static NodeReport ReportIn(ImmutableArray<VoterEffect> effects) =>
        Assert.Single(effects.OfType<VoterEffect.Beat>()).Heartbeat.Report;

    private static PartitionId[] Told(ImmutableArray<VoterEffect> effects) =>
        [.. effects.OfType<VoterEffect.TellReplica>().Select(tell => tell.Partition)];

    private static T Sent<T>(ImmutableArray<VoterEffect> effects) =>
        effects.OfType<VoterEffect.Send>().Select(send => send.Message).OfType<T>().Last();
}
