using Failover.Core.Detection;
using Failover.Core.Membership;
using Failover.Core.Voting;

namespace Failover.Core.Tests.Membership;

/// <summary>Node a at its door: others greet it, and it greets them.</summary>
public abstract class DoorkeeperStories
{
    private protected static readonly FormationId Other = new(new Guid("e0000000-0000-0000-0000-000000000000"));

    private readonly Dictionary<NodeId, PeerSight> _sights = [];
    private Doorkeeper _door = null!;

    private protected Instant Now { get; private set; } = At(1_000);

    private protected Doorkeeper Door => _door;

    /// <summary>Nodes b and c are its seeds.</summary>
    private protected ImmutableArray<DoorEffect> GivenStarted(
        FormationId? formation = null,
        FormationState? remembered = null
    )
    {
        var self = Process(A) with { Formation = formation, TakesPart = false };
        _door = new Doorkeeper(new DoorOptions(self, ["at-a", "at-b", "at-c"]) { Remembered = remembered }, node =>
            _sights.GetValueOrDefault(node)
        );
        return Step(DoorInput.DeadlineReached.Instance);
    }

    /// <summary>It has met b and c.</summary>
    private protected void GivenMember()
    {
        GivenStarted(Formation);
        Greets(Process(B));
        Greets(Process(C));
        Greets(Process(B));
        Greets(Process(C));
        Assert.Equal([B, C], Door.Guests.Guests.Keys.Order());
        Lives(B);
        Lives(C);
    }

    /// <summary>A process of this release that takes part in the usual formation.</summary>
    private protected static Caller Process(NodeId node, long run = 1, string? at = null) =>
        new(node, new(run), at ?? $"at-{node}")
        {
            Formation = Formation,
            Voters = [A, B, C],
            Speaks = LevelRange.Own,
            TakesPart = true,
        };

    private protected ImmutableArray<DoorEffect> Greets(
        Caller caller,
        Objection? objection = null,
        bool trusted = true
    ) =>
        Step(
            new DoorInput.Greeted(
                new Greeting(caller, AnswerWanted: true) { Objection = objection, IsTrusted = trusted }
            )
        );

    private protected ImmutableArray<DoorEffect> After(double milliseconds)
    {
        Now += Ms(milliseconds);
        return Step(DoorInput.DeadlineReached.Instance);
    }

    private protected ImmutableArray<DoorEffect> Step(DoorInput input)
    {
        List<DoorEffect> effects = [];
        _door.Step(input, Now, effects);
        return [.. effects];
    }

    private protected void Lives(NodeId node) => Sees(node, Verdict.Alive);

    private protected void Sees(NodeId node, Verdict verdict, double silentFor = 0) =>
        _sights[node] = new PeerSight(null, Now - Ms(silentFor), 0, ProbeState.Connected, verdict);

    private protected static string? Refused(IEnumerable<DoorEffect> effects) =>
        effects
            .OfType<DoorEffect.Greet>()
            .Select(g => g.Greeting.Objection?.Detail)
            .SingleOrDefault(d => d is not null);

    private protected static IEnumerable<string> Said(IEnumerable<DoorEffect> effects) =>
        effects.OfType<DoorEffect.Noted>().Select(n => n.Message);
}
