namespace Failover.Core.Membership;

/// <summary>The processes that have nothing to do with this node, and why; and those that refuse it.</summary>
internal sealed partial class Doorkeeper
{
    /// <summary>A refusal that is not repeated for so long is over.</summary>
    private static readonly TimeSpan RefusalLasts = TimeSpan.FromSeconds(5);

    private const int MostRefusals = 50;

    private readonly Dictionary<
        (string Address, ObjectionKind Kind, bool Ours),
        (string Message, Instant Until)
    > _refusals = [];

    /// <summary>The reasons why this node and others do not work together now, a sentence each.</summary>
    public ImmutableArray<string> Refusals =>
        [
            .. StaysOut ? [WhyItStaysOut] : (string[])[],
            .. _refusals.Values.Select(r => r.Message).Order(StringComparer.Ordinal),
        ];

    private string WhyItStaysOut =>
        $"{_self.Node} will not join: its name was in use when it started, and its data may lack writes that "
        + "the other process has acknowledged since. Once the other process is gone, restart this node: with "
        + "its data if that is the newest, otherwise with an empty data directory";

    private Instant? NextForgotten => _refusals.Count == 0 ? null : _refusals.Values.Select(r => r.Until).Min();

    private Objection? ObjectionTo(Greeting greeting)
    {
        var caller = greeting.From;
        if (Mutant.MeetAnyone)
            return null;
        if (!greeting.IsTrusted)
            return new Objection(ObjectionKind.NoSecret, "the handshake is not signed with failover.secret");
        if (!IsOfOurFormation(caller))
            return new Objection(ObjectionKind.OtherFormation, $"{Describe(caller)} is not {Describe(_self)}");
        if (caller.Node == _self.Node)
            return ObjectionToNamesake(caller);
        return ObjectionToRelease(caller) ?? ObjectionToName(caller);
    }

    /// <summary>Release 0.4.0 follows the rules of a level below the minimum, which this release no longer has.</summary>
    private Objection? ObjectionToRelease(Caller caller)
    {
        var isMigrating = Guests.Level < Level.Minimum;
        var detail =
            caller.Speaks.Newest < Level.Minimum
                ? "its release is older than 0.4.0: stop all nodes, upgrade them, and start them again"
            : isMigrating && caller.Speaks.Newest == Level.Minimum
                ? $"the formation is at protocol level {Guests.Level}: run `failover upgrade` with release 0.4.0 first, or upgrade all nodes at once"
            : !caller.Speaks.Contains(Guests.Level ?? default)
                ? $"its release supports protocol level {caller.Speaks.Newest} at most, but the formation is at level {Guests.Level}"
            : null;
        return detail is null ? null : new Objection(ObjectionKind.OtherLevel, detail);
    }

    /// <summary>Formations are told apart by their identity. A node without one belongs where one of its voters votes, or, if it names none, where it was told to join.</summary>
    private bool IsOfOurFormation(Caller caller) =>
        caller.Formation is { } theirs && (_self.Formation ?? _joined) is { } ours
            ? theirs == ours
            : caller.Voters.IsEmpty || _self.Voters.IsEmpty || caller.Voters.Any(v => _self.Voters.Contains(v));

    private static string Describe(Caller caller)
    {
        var voters = $"voters {string.Join(", ", caller.Voters)}";
        return caller.Formation is { } formation
            ? $"formation {formation.ToString()[..8]} ({voters})"
            : $"a new formation ({voters})";
    }

    /// <summary>
    /// Two processes bear this node's name. The one that takes part keeps it. If neither does, one that was turned away before
    /// comes last, and else the one that began later: the node itself may only have been started again.
    /// </summary>
    private Objection? ObjectionToNamesake(Caller caller)
    {
        if (caller.TakesPart)
            return null;
        var comesFirst = caller.Waits == _self.Waits ? caller.Incarnation > _self.Incarnation : caller.Waits;
        return TakesPart || comesFirst ? InUse(_self) : null;
    }

    private Objection? ObjectionToName(Caller caller)
    {
        if (!Guests.Guests.TryGetValue(caller.Node, out var guest))
            return null;
        if (guest.Address != caller.Address && IsThere(guest, caller.Waits))
            return InUse(guest);
        return caller.Incarnation < guest.Incarnation
            ? new Objection(
                ObjectionKind.Outdated,
                $"its incarnation is older than the known incarnation {guest.Incarnation}",
                guest.Incarnation
            )
            : null;
    }

    private static Objection InUse(Caller holder) =>
        new(ObjectionKind.NameInUse, $"the name {holder.Node} is in use by the node at {holder.Address}");

    private void Refuse(Caller caller, Objection objection)
    {
        if (objection.Kind != ObjectionKind.Outdated)
            Note(
                caller.Address,
                objection.Kind,
                ours: true,
                $"refuses {caller.Node} at {caller.Address}: {objection.Detail}"
            );
        Greet(caller.Address, answerWanted: false, objection);
    }

    private void OnRefused(Caller by, Objection objection, bool isTrusted)
    {
        if (objection.Kind == ObjectionKind.Outdated)
        {
            if (isTrusted && objection.Known > _self.Incarnation)
                _effects.Add(new DoorEffect.StartAbove(objection.Known.Value));
            return;
        }

        Note(by.Address, objection.Kind, ours: false, $"is refused by {by.Node} at {by.Address}: {objection.Detail}");
        // A node that some listen to goes on: the name is its own there.
        if (objection.Kind != ObjectionKind.NameInUse || !isTrusted || !Guests.Guests.IsEmpty)
            return;
        // The one that refuses is asked every second. No objection for longer means that the name is free.
        if (!_self.Waits && options.Self.Formation is not null)
            _effects.Add(new DoorEffect.Noted(WhyItStaysOut));
        _self = _self with { TakesPart = false, Waits = true };
        _nameInUseUntil = _now + GoneForGoodAfter;
        _asksUntil = _nameInUseUntil;
    }

    private void Note(string address, ObjectionKind kind, bool ours, string message)
    {
        var isNews = !_refusals.ContainsKey((address, kind, ours));
        if (isNews && _refusals.Count >= MostRefusals)
            return;
        _refusals[(address, kind, ours)] = ($"{_self.Node} {message}", _now + RefusalLasts);
        if (isNews)
            _effects.Add(new DoorEffect.Noted($"{_self.Node} {message}"));
    }

    /// <summary>Whether the process at the address has nothing to do with this node.</summary>
    public bool IsStranger(string address) => _refusals.Keys.Any(r => r.Address == address);

    /// <summary>Only the other node can take its own objection back: it is silent about it then.</summary>
    private void ForgetRefusalOf(string address)
    {
        foreach (var key in _refusals.Keys.Where(r => r.Ours && r.Address == address).ToArray())
            _refusals.Remove(key);
    }

    private void ForgetOldRefusals()
    {
        foreach (var (key, refusal) in _refusals.ToArray())
        {
            if (refusal.Until <= _now)
                _refusals.Remove(key);
        }
    }
}
