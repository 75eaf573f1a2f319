using Failover.Core.Leases;
using Failover.Core.Membership;
using static Failover.Core.Tests.Cast;

namespace Failover.Monitor.Tests.Policy;

/// <summary>Node c is leaving a formation that keeps two copies of its partition. Node a is the primary.</summary>
public sealed class RemovalTests : PolicyStories
{
    private static readonly NodeProfile Data = new("", HasData: true, MayMonitor: true);
    private static readonly Change Finish = new Change.FinishRemoval(C);

    [Fact]
    public void A_replica_is_dropped_only_when_its_replacement_is_in_sync()
    {
        var moving = Leaving(ViewOf(1, ReplicaA, ReplicaC) with { Placement = [A, B, C] });
        Assert.Equal([ReplicaA, ReplicaC], InSyncAfterPlan(moving));

        var caughtUp = Next(moving, new Change.AddInSync(P0, new(1), ReplicaB));
        Assert.Equal([ReplicaA, ReplicaB], InSyncAfterPlan(caughtUp));
    }

    [Fact]
    public void A_removal_finishes_only_when_the_node_no_longer_votes()
    {
        var voting = Leaving(ViewOf(1, ReplicaA, ReplicaB) with { Placement = [A, B] });
        Assert.IsType<ChangeResult.Refused>(Finish.ApplyTo(voting, SignedByM));

        Assert.Equal(MemberStage.Removed, Next(voting with { Voters = [A, B] }, Finish).StageOf(C));
    }

    [Fact]
    public void A_removal_finishes_only_when_the_nodes_service_has_had_time_to_stop()
    {
        // This Monitor has just started, so c may have been a primary until now.
        var state = Leaving(ViewOf(1, ReplicaA, ReplicaB) with { Placement = [A, B] });
        state = state with
        {
            Voters = [A, B],
            Limits = state.Limits.Add(C, new NodeLimits(Ms(300), Ms(55), StopsWithin: Ms(30_000))),
        };
        Given(OptionsOf(A, PolicyRole.Monitor));

        Assert.DoesNotContain(
            Propose(Finish),
            (PolicyEffect[])[.. Learns(state), .. Hears(ReportOf(A)), .. Hears(ReportOf(B)), .. After(30_000)]
        );

        Assert.Contains(Propose(Finish), After(5_000));
    }

    private static FormationState Leaving(View view) =>
        State(5, view) with
        {
            Level = ProtocolLevel.Newest,
            Copies = 2,
            Members = new[] { A, B, C }.ToImmutableSortedDictionary(
                node => node,
                node => Data.As(node == C ? MemberStage.Leaving : MemberStage.Active)
            ),
        };

    private static NodeReport ReportOf(NodeId node) =>
        (
            node == A
                ? Report(ReplicaA, ReplicaRole.Primary)
                : Report(node == B ? ReplicaB : ReplicaC, ReplicaRole.Standby)
        ) with
        {
            Profile = Data,
        };

    private static ReplicaId[] InSyncAfterPlan(FormationState state)
    {
        var plan = new PlacementPlan(new MemberDirectory(state, ReportOf), _ => false, concurrentMoves: 2);
        var result = new Change.Place([.. plan.Steps], "").ApplyTo(state, SignedByM);
        return [.. (result is ChangeResult.Next next ? next.State : state).Views[P0].InSync];
    }
}
