using Failover.Core.Leases;
using Failover.Core.Voting;

namespace Failover.Core.Tests.Voting;

/// <summary>The voter of node a in a formation of a, b and c, what happens to it, and what it does.</summary>
public abstract class VoterStories
{
    private protected static readonly Incarnation Run = new(5);
    private protected static readonly object LinkB = "the connection from b";
    private protected static readonly object LinkC = "the connection from c";

    private protected static readonly LeaseTerms Terms = new LeaseOptions().TermsAt(TimeSpan.Zero);

    private protected Instant Now = At(10_000);

    private double _sent;

    private protected SharedNodeStatus NodeStatus { get; init; } = new(1);

    private protected Voter Voter { get; private set; } = null!;

    private protected Lease Lease => NodeStatus.LeaseOf(P0).Current;

    private protected void GivenStarted(AcceptorState? votes = null, FormationId? formation = null)
    {
        var options = new VoterOptions
        {
            Self = A,
            Incarnation = Run,
            Voters = ImmutableArray.Create(A, B, C),
        };
        Voter = new Voter(options, NodeStatus, votes ?? AcceptorState.Initial, formation, Now);
        Meets(B);
        Meets(C);
    }

    /// <summary>Node a is told that it leads epoch 1 with b in sync.</summary>
    private protected void GivenPrimary()
    {
        GivenStarted(
            new AcceptorState(
                new Ballot(1, B, new(1)),
                new Ballot(1, B, new(1)),
                State(1, ViewOf(1, ReplicaA, ReplicaB))
            ),
            Formation
        );
        // What this node promised before its start binds it for one lease.
        Now += Ms(600);
        Commits(State(1, ViewOf(1, ReplicaA, ReplicaB)));
        Posts(ReplicaRole.Primary);
        Step(VoterInput.ReplicaChanged.Instance);
    }

    private protected void Posts(ReplicaRole role, long epoch = 1, bool released = false) =>
        NodeStatus.Post(new ReplicaStatus(P0, ReplicaA, role, new(epoch), Pos(1, 7), 7, released, null, Now));

    private protected ImmutableArray<VoterEffect> Commits(FormationState state) =>
        Step(new VoterInput.Received(B, new RegisterMessage.Committed(state)));

    private protected void Meets(NodeId node, long run = 1) => Step(new VoterInput.PeerAdmitted(node, new(run)));

    /// <param name="sentAt">On the sender's clock; by default later than all before.</param>
    private protected ImmutableArray<VoterEffect> Hears(NodeReport report, object link, double? sentAt = null) =>
        Step(new VoterInput.HeartbeatReceived(new Heartbeat(report, At(sentAt ?? ++_sent)) { Terms = Terms }, link));

    private protected static NodeReport Of(
        NodeId node,
        long run = 1,
        long version = 0,
        params ReplicaReport[] replicas
    ) => new(node, new(run), version == 0 ? null : Formation, version, false, [.. replicas]);

    private protected ImmutableArray<VoterEffect> Grants(NodeId voter, Instant sentAt, long epoch = 1) =>
        Step(
            new VoterInput.LeaseResponsesReceived(
                new LeaseResponses(voter, sentAt, [new LeaseAnswer(P0, new(epoch), true)]) { ValidFor = Terms.ValidFor }
            )
        );

    private protected ImmutableArray<VoterEffect> After(double milliseconds)
    {
        Now += Ms(milliseconds);
        return Step(VoterInput.DeadlineReached.Instance);
    }

    private protected ImmutableArray<VoterEffect> Step(VoterInput input)
    {
        List<VoterEffect> effects = [];
        Voter.Step(input, Now, effects);
        return [.. effects];
    }
}
