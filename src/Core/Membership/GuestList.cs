using Failover.Core.Views;

namespace Failover.Core.Membership;

/// <summary>The processes that a node listens to. Immutable; any thread reads.</summary>
internal sealed record GuestList
{
    /// <param name="formation">The node's own; null before it has heard of one.</param>
    public GuestList(FormationId? formation)
    {
        Formation = formation;
        MustSign = formation is null;
    }

    public FormationId? Formation { get; private init; }

    /// <summary>The formation's level; null until its state is known.</summary>
    public Level? Level { get; private init; }

    /// <summary>Nobody is heard who does not sign. A node that knows no formation yet trusts nobody else, either.</summary>
    public bool MustSign { get; private init; }

    public ImmutableDictionary<NodeId, Caller> Guests { get; private init; } =
        ImmutableDictionary<NodeId, Caller>.Empty;

    private ImmutableHashSet<ProcessId> Processes { get; init; } = [];

    /// <summary>Whether a message of this process counts: it was met, has not been replaced, and belongs to the same formation.</summary>
    public bool Hears(Sender sender) =>
        Mutant.HearAnyone
        || (
            Processes.Contains(sender.Process)
            && (sender.Formation is not { } theirs || Formation is not { } ours || theirs == ours)
        );

    public GuestList With(Caller guest) => With(Guests.SetItem(guest.Node, guest));

    internal GuestList Without(NodeId node) => With(Guests.Remove(node));

    private GuestList With(ImmutableDictionary<NodeId, Caller> guests) =>
        this with
        {
            Guests = guests,
            Processes = [.. guests.Values.Select(g => g.Process)],
        };

    public GuestList In(FormationState state) =>
        this with
        {
            Formation = state.Formation,
            Level = state.Level,
            MustSign = state.IsSigned,
        };
}
