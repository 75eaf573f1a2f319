using Failover.Core.Detection;
using Failover.Core.Membership;
using Failover.Core.Voting;

namespace Failover.Core.Tests.Membership;

/// <summary>Node a at its door: others greet it, and it greets them.</summary>
public abstract class PeerAdmissionStories
{
    private protected static readonly FormationId Other = new(new Guid("e0000000-0000-0000-0000-000000000000"));

    private readonly Dictionary<NodeId, PeerStatus> _peerStatuses = [];
    private PeerAdmission _admission = null!;

    private protected Instant Now { get; private set; } = At(1_000);

    private protected PeerAdmission Admission => _admission;

    /// <summary>Nodes b and c are its seeds.</summary>
    private protected ImmutableArray<AdmissionEffect> GivenStarted(
        FormationId? formation = null,
        FormationState? remembered = null
    )
    {
        var self = Process(A) with { Formation = formation, IsAdmitted = false };
        _admission = new PeerAdmission(
            new AdmissionOptions(self, ["at-a", "at-b", "at-c"]) { Remembered = remembered },
            node => _peerStatuses.GetValueOrDefault(node)
        );
        return Step(AdmissionInput.DeadlineReached.Instance);
    }

    /// <summary>It has met b and c.</summary>
    private protected void GivenMember()
    {
        GivenStarted(Formation);
        ReceivesHandshake(Process(B));
        ReceivesHandshake(Process(C));
        ReceivesHandshake(Process(B));
        ReceivesHandshake(Process(C));
        Assert.Equal([B, C], Admission.Peers.ByNode.Keys.Order());
        Lives(B);
        Lives(C);
    }

    /// <summary>A process of this release that takes part in the usual formation.</summary>
    private protected static PeerIdentity Process(NodeId node, long run = 1, string? at = null) =>
        new(node, new(run), at ?? $"at-{node}")
        {
            Formation = Formation,
            Voters = [A, B, C],
            SupportedLevels = ProtocolLevelRange.Own,
            IsAdmitted = true,
        };

    private protected ImmutableArray<AdmissionEffect> ReceivesHandshake(
        PeerIdentity peer,
        Rejection? rejection = null,
        bool trusted = true
    ) =>
        Step(
            new AdmissionInput.HandshakeReceived(
                new Handshake(peer, AnswerWanted: true) { Rejection = rejection, IsTrusted = trusted }
            )
        );

    private protected ImmutableArray<AdmissionEffect> After(double milliseconds)
    {
        Now += Ms(milliseconds);
        return Step(AdmissionInput.DeadlineReached.Instance);
    }

    private protected ImmutableArray<AdmissionEffect> Step(AdmissionInput input)
    {
        List<AdmissionEffect> effects = [];
        _admission.Step(input, Now, effects);
        return [.. effects];
    }

    private protected void Lives(NodeId node) => Sees(node, Verdict.Alive);

    private protected void Sees(NodeId node, Verdict verdict, double silentFor = 0) =>
        _peerStatuses[node] = new PeerStatus(null, Now - Ms(silentFor), 0, HeartbeatLinkState.Connected, verdict);

    private protected static string? Refused(IEnumerable<AdmissionEffect> effects) =>
        effects
            .OfType<AdmissionEffect.SendHandshake>()
            .Select(g => g.Handshake.Rejection?.Detail)
            .SingleOrDefault(d => d is not null);

    private protected static IEnumerable<string> Said(IEnumerable<AdmissionEffect> effects) =>
        effects.OfType<AdmissionEffect.LogMessage>().Select(n => n.Message);
}
