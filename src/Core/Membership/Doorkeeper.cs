using System.Diagnostics;
using Failover.Core.Detection;
using Failover.Core.Views;
using Failover.Core.Voting;

namespace Failover.Core.Membership;

/// <param name="Self">This process. Its voters are the configured ones, its formation the one that its disk remembers.</param>
/// <param name="Seeds">Where the others may be.</param>
internal sealed record DoorOptions(Caller Self, IReadOnlyCollection<string> Seeds)
{
    /// <summary>The formation's state, as far as the disk remembers it. It may be older than the newest.</summary>
    public FormationState? Remembered { get; init; }

    /// <summary>How often a process is greeted that has not answered.</summary>
    public TimeSpan GreetEvery { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a process that has just started asks before it takes part, unless everybody answers sooner.</summary>
    public TimeSpan AskFor { get; init; } = TimeSpan.FromMilliseconds(300);
}

/// <summary>
/// Decides which processes this node has to do with. It greets all that it hears of, refuses strangers by name, and keeps this
/// node out while another process that lives has its name.
/// </summary>
/// <remarks>
/// Names and numbers of two formations can be the same, and so can those of two processes: 1. somebody copies a node's
/// configuration, or its whole disk, and starts it elsewhere; 2. the copy has a larger incarnation, which usually proves that the
/// older process is gone; 3. voters would free the lease of a primary that serves. So a process takes part only after it has
/// asked, and under one name the others listen to one process.
/// Pure; exactly one owner drives it and carries the effects out in their order.
/// </remarks>
/// <param name="sight">The picture that this node's voter has of another node; null if none.</param>
internal sealed partial class Doorkeeper(DoorOptions options, Func<NodeId, PeerSight?> sight)
{
    /// <summary>A process on another machine takes the place of one that has been silent for so long.</summary>
    private static readonly TimeSpan GoneAfter = TimeSpan.FromSeconds(1);

    /// <summary>The same for one that was turned away before: its name was in use, and the silence may be a cut.</summary>
    private static readonly TimeSpan GoneForGoodAfter = TimeSpan.FromSeconds(10);

    /// <summary>How often a process is greeted that refuses this one or was refused, and whether a guest is heard is looked at.</summary>
    private static readonly TimeSpan GreetSeldom = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, Contact> _contacts = options
        .Seeds.Distinct()
        .Where(seed => seed != options.Self.Address)
        .ToDictionary(seed => seed, _ => new Contact());
    private readonly Dictionary<NodeId, Instant> _metAt = [];
    private Caller _self = options.Self;
    private FormationState? _state;
    private Instant? _asksUntil;
    private Instant? _nameInUseUntil;

    /// <summary>The formation of the first guest that had one, for a node that has none yet.</summary>
    private FormationId? _joined;

    // Of the step that is being taken.
    private Instant _now;
    private ICollection<DoorEffect> _effects = [];

    /// <summary>An address at which there is, or may be, another process.</summary>
    private sealed class Contact
    {
        public Instant GreetAt { get; set; }

        /// <summary>The process there has said which one it is, or was refused.</summary>
        public bool HasAnswered { get; set; }

        /// <summary>The guest that was met here.</summary>
        public NodeId? Met { get; set; }

        /// <summary>Its last greeting.</summary>
        public Caller? Caller { get; set; }
    }

    /// <summary>The processes that this node listens to. Replaced as a whole.</summary>
    public GuestList Guests { get; private set; } =
        // An accepted state may be that of a founding which came to nothing.
        options.Remembered
            is { } state
        && state.Formation == options.Self.Formation
            ? new GuestList(null).In(state)
            : new GuestList(options.Self.Formation);

    /// <summary>Whether this node takes part. Before that it only asks.</summary>
    public bool TakesPart => _self.TakesPart;

    /// <summary>
    /// Another process had this node's name while this one already had its data. They may be a copy that lacks what the other one has
    /// acknowledged since, and nobody but a person can tell.
    /// </summary>
    public bool StaysOut => _self.Waits && options.Self.Formation is not null;

    public Instant? NextDeadline
    {
        get
        {
            Instant? next = TakesPart || StaysOut ? null : _asksUntil;
            foreach (var contact in _contacts.Values)
                next = Instant.Earliest(next, contact.GreetAt);
            return Instant.Earliest(next, NextForgotten);
        }
    }

    public void Step(DoorInput input, Instant now, ICollection<DoorEffect> effects)
    {
        (_now, _effects) = (now, effects);
        _asksUntil ??= now + options.AskFor;
        switch (input)
        {
            case DoorInput.Greeted greeted:
                OnGreeted(greeted.Greeting);
                break;
            case DoorInput.Found found when found.Address != _self.Address:
                _contacts[found.Address] = new Contact { HasAnswered = TakesPart, GreetAt = now };
                break;
            case DoorInput.Learned learned:
                _self = _self with { Formation = learned.State.Formation, Voters = learned.State.Voters };
                Guests = Guests.In(learned.State);
                _state = learned.State;
                break;
            case DoorInput.Found or DoorInput.DeadlineReached:
                break;
            default:
                throw new UnreachableException($"Unhandled input: {input}");
        }

        ForgetOldRefusals();
        ForgetRemoved();
        TryEnter();
        GreetWhoIsDue();
    }

    private void OnGreeted(Greeting greeting)
    {
        var caller = greeting.From;
        if (caller.Address == _self.Address)
            return;
        if (greeting.Objection is { } theirs)
            OnRefused(caller, theirs, greeting.IsTrusted);
        else if (ObjectionTo(greeting) is { } ours)
            Refuse(caller, ours);
        else if (caller.Node != _self.Node)
            Welcome(caller, greeting.AnswerWanted);
        if (_contacts.TryGetValue(caller.Address, out var contact))
            contact.HasAnswered = true;
    }

    private void Welcome(Caller caller, bool answerWanted)
    {
        ForgetRefusalOf(caller.Address);
        if (!_contacts.TryGetValue(caller.Address, out var contact))
            _contacts.Add(caller.Address, contact = new Contact { GreetAt = _now + options.GreetEvery });
        contact.Caller = caller;
        // One that only asks is told who is here, and met once it takes part.
        if (TakesPart && caller.TakesPart)
        {
            contact.Met = caller.Node;
            contact.GreetAt = _now + GreetSeldom;
            _joined ??= caller.Formation;
            if (Guests.Guests.GetValueOrDefault(caller.Node)?.Incarnation != caller.Incarnation)
            {
                if (Guests.Guests.TryGetValue(caller.Node, out var former) && !options.Seeds.Contains(former.Address))
                    _contacts.Remove(former.Address);
                _contacts[caller.Address] = contact;
                Guests = Guests.With(caller);
                _metAt[caller.Node] = _now;
                _effects.Add(new DoorEffect.Met(caller));
            }
        }

        if (answerWanted)
            Greet(caller.Address, answerWanted: false);
    }

    /// <summary>Once everybody has answered whom it can ask, or for a while nobody more has.</summary>
    private void TryEnter()
    {
        if (TakesPart || StaysOut || _nameInUseUntil > _now)
            return;
        if (_now < _asksUntil && _contacts.Values.Any(c => !c.HasAnswered))
            return;
        if (!TryJoin())
            return;
        _self = _self with { TakesPart = true, Waits = false };
        _effects.Add(DoorEffect.Entered.Instance);
        foreach (var contact in _contacts.Values)
            contact.GreetAt = _now;
    }

    /// <summary>
    /// A node without a formation belongs to the one that the others have. If they speak of several, it is the one in which this
    /// node votes: its disk was lost.
    /// </summary>
    /// <returns>False while nobody can tell.</returns>
    private bool TryJoin()
    {
        if (_self.Formation is not null)
            return true;
        var known = _contacts.Values.Select(c => c.Caller).Where(c => c?.Formation is not null).ToArray();
        var formations = known.Select(c => c!.Formation).Distinct().ToArray();
        if (formations.Length > 1)
            formations = [.. known.Where(c => c!.Voters.Contains(_self.Node)).Select(c => c!.Formation).Distinct()];
        if (formations.Length is 0 && known.Length > 0 || formations.Length > 1)
        {
            Note(
                _self.Address,
                ObjectionKind.OtherFormation,
                ours: true,
                $"cannot determine which formation to join: {string.Join(", ", known.Select(c => $"{c!.Node} at {c.Address} is {Describe(c)}"))}"
            );
            _asksUntil = _now + options.AskFor;
            return false;
        }

        _joined = formations is [var only] ? only : null;
        return true;
    }

    /// <summary>Also forgets those that were admitted before this node knew the formation's level, and are too old for it.</summary>
    private void ForgetRemoved()
    {
        foreach (var guest in Guests.Guests.Values)
        {
            var isGone = _state?.StageOf(guest.Node) == MemberStage.Removed && !IsThere(guest);
            if (!isGone && ObjectionToRelease(guest) is null)
                continue;
            foreach (var (address, _) in _contacts.Where(c => c.Value.Met == guest.Node).ToArray())
                _contacts.Remove(address);
            Guests = Guests.Without(guest.Node);
            _effects.Add(new DoorEffect.Forgot(guest));
        }
    }

    private void GreetWhoIsDue()
    {
        foreach (var (address, contact) in _contacts)
        {
            if (contact.GreetAt > _now)
                continue;
            // A guest that is silent may hear somebody else under this node's name, or be somebody else by now.
            var isWell =
                contact.Met is { } node && Guests.Guests[node].Address == address && IsThere(Guests.Guests[node]);
            contact.GreetAt = _now + (isWell || IsStranger(address) ? GreetSeldom : options.GreetEvery);
            // Healthy peers are checked at multiples of the period, so that they share one wake-up.
            if (isWell)
                contact.GreetAt -= TimeSpan.FromTicks(_now.SinceStart.Ticks % GreetSeldom.Ticks);
            else
                Greet(address, answerWanted: true);
        }
    }

    private void Greet(string address, bool answerWanted, Objection? objection = null) =>
        _effects.Add(new DoorEffect.Greet(address, new Greeting(_self, answerWanted) { Objection = objection }));

    private bool IsThere(Caller guest, bool isTurnedAway = false)
    {
        var seen = sight(guest.Node);
        var last = seen?.LastHeartbeat is { } heard && heard > _metAt[guest.Node] ? heard : _metAt[guest.Node];
        var allowed = seen?.Report?.Timing is { } timing ? timing.Interval * (timing.Misses + 1) : TimeSpan.Zero;
        allowed += seen?.RoundTrip * 2 ?? TimeSpan.Zero;
        return seen?.Verdict != Verdict.Dead
            && _now - last < (isTurnedAway ? GoneForGoodAfter : GoneAfter).AtLeast(allowed * 2);
    }
}
