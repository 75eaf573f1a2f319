using System.Diagnostics;
using Failover.Core.Detection;
using Failover.Core.Consensus;
using Failover.Core.Voting;

namespace Failover.Core.Membership;

/// <param name="Self">This process. Its voters are the configured ones, its formation the one that its disk remembers.</param>
/// <param name="Seeds">Where the others may be.</param>
internal sealed record AdmissionOptions(PeerIdentity Self, IReadOnlyCollection<string> Seeds)
{
    /// <summary>The formation's state, as far as the disk remembers it. It may be older than the newest.</summary>
    public FormationState? Remembered { get; init; }

    /// <summary>How often a process is greeted that has not answered.</summary>
    public TimeSpan HandshakeInterval { get; init; } = TimeSpan.FromMilliseconds(200);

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
/// <param name="status">The picture that this node's voter has of another node; null if none.</param>
internal sealed partial class PeerAdmission(AdmissionOptions options, Func<NodeId, PeerStatus?> status)
{
    /// <summary>A process on another machine takes the place of one that has been silent for so long.</summary>
    private static readonly TimeSpan GoneAfter = TimeSpan.FromSeconds(1);

    /// <summary>The same for one that was turned away before: its name was in use, and the silence may be a cut.</summary>
    private static readonly TimeSpan GoneForGoodAfter = TimeSpan.FromSeconds(10);

    /// <summary>How often a process is greeted that refuses this one or was refused, and whether a guest is heard is looked at.</summary>
    private static readonly TimeSpan SlowHandshakeInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, Contact> _contacts = options
        .Seeds.Distinct()
        .Where(seed => seed != options.Self.Address)
        .ToDictionary(seed => seed, _ => new Contact());
    private readonly Dictionary<NodeId, Instant> _metAt = [];
    private PeerIdentity _self = options.Self;
    private FormationState? _state;
    private Instant? _asksUntil;
    private Instant? _nameInUseUntil;

    /// <summary>The formation of the first guest that had one, for a node that has none yet.</summary>
    private FormationId? _joined;

    // Of the step that is being taken.
    private Instant _now;
    private ICollection<AdmissionEffect> _effects = [];

    /// <summary>An address at which there is, or may be, another process.</summary>
    private sealed class Contact
    {
        public Instant NextHandshakeAt { get; set; }

        /// <summary>The process there has said which one it is, or was refused.</summary>
        public bool HasAnswered { get; set; }

        /// <summary>The guest that was met here.</summary>
        public NodeId? Met { get; set; }

        /// <summary>Its last greeting.</summary>
        public PeerIdentity? Identity { get; set; }
    }

    /// <summary>The processes that this node listens to. Replaced as a whole.</summary>
    public AdmittedPeers Peers { get; private set; } =
        // An accepted state may be that of a founding which came to nothing.
        options.Remembered
            is { } state
        && state.Formation == options.Self.Formation
            ? new AdmittedPeers(null).In(state)
            : new AdmittedPeers(options.Self.Formation);

    /// <summary>Whether this node takes part. Before that it only asks.</summary>
    public bool IsAdmitted => _self.IsAdmitted;

    /// <summary>
    /// Another process had this node's name while this one already had its data. They may be a copy that lacks what the other one has
    /// acknowledged since, and nobody but a person can tell.
    /// </summary>
    public bool IsExcluded => _self.Waits && options.Self.Formation is not null;

    public Instant? NextDeadline
    {
        get
        {
            Instant? next = IsAdmitted || IsExcluded ? null : _asksUntil;
            foreach (var contact in _contacts.Values)
                next = Instant.Earliest(next, contact.NextHandshakeAt);
            return Instant.Earliest(next, NextForgotten);
        }
    }

    public void Step(AdmissionInput input, Instant now, ICollection<AdmissionEffect> effects)
    {
        (_now, _effects) = (now, effects);
        _asksUntil ??= now + options.AskFor;
        switch (input)
        {
            case AdmissionInput.HandshakeReceived handshakeReceived:
                OnHandshake(handshakeReceived.Handshake);
                break;
            case AdmissionInput.Found found when found.Address != _self.Address:
                _contacts[found.Address] = new Contact { HasAnswered = IsAdmitted, NextHandshakeAt = now };
                break;
            case AdmissionInput.Learned learned:
                _self = _self with { Formation = learned.State.Formation, Voters = learned.State.Voters };
                Peers = Peers.In(learned.State);
                _state = learned.State;
                break;
            case AdmissionInput.Found or AdmissionInput.DeadlineReached:
                break;
            default:
                throw new UnreachableException($"Unhandled input: {input}");
        }

        ForgetOldRefusals();
        ForgetRemoved();
        TryEnter();
        SendDueHandshakes();
    }

    private void OnHandshake(Handshake handshake)
    {
        var peer = handshake.From;
        if (peer.Address == _self.Address)
            return;
        if (handshake.Rejection is { } theirs)
            OnRefused(peer, theirs, handshake.IsTrusted);
        else if (RejectionOf(handshake) is { } ours)
            Refuse(peer, ours);
        else if (peer.Node != _self.Node)
            Welcome(peer, handshake.AnswerWanted);
        if (_contacts.TryGetValue(peer.Address, out var contact))
            contact.HasAnswered = true;
    }

    private void Welcome(PeerIdentity peer, bool answerWanted)
    {
        ForgetRefusalOf(peer.Address);
        if (!_contacts.TryGetValue(peer.Address, out var contact))
            _contacts.Add(peer.Address, contact = new Contact { NextHandshakeAt = _now + options.HandshakeInterval });
        contact.Identity = peer;
        // One that only asks is told who is here, and met once it takes part.
        if (IsAdmitted && peer.IsAdmitted)
        {
            contact.Met = peer.Node;
            contact.NextHandshakeAt = _now + SlowHandshakeInterval;
            _joined ??= peer.Formation;
            if (Peers.ByNode.GetValueOrDefault(peer.Node)?.Incarnation != peer.Incarnation)
            {
                if (Peers.ByNode.TryGetValue(peer.Node, out var previous) && !options.Seeds.Contains(previous.Address))
                    _contacts.Remove(previous.Address);
                _contacts[peer.Address] = contact;
                Peers = Peers.With(peer);
                _metAt[peer.Node] = _now;
                _effects.Add(new AdmissionEffect.Met(peer));
            }
        }

        if (answerWanted)
            SendHandshake(peer.Address, answerWanted: false);
    }

    /// <summary>Once everybody has answered whom it can ask, or for a while nobody more has.</summary>
    private void TryEnter()
    {
        if (IsAdmitted || IsExcluded || _nameInUseUntil > _now)
            return;
        if (_now < _asksUntil && _contacts.Values.Any(c => !c.HasAnswered))
            return;
        if (!TryJoin())
            return;
        _self = _self with { IsAdmitted = true, Waits = false };
        _effects.Add(AdmissionEffect.Entered.Instance);
        foreach (var contact in _contacts.Values)
            contact.NextHandshakeAt = _now;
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
        var known = _contacts.Values.Select(c => c.Identity).Where(c => c?.Formation is not null).ToArray();
        var formations = known.Select(c => c!.Formation).Distinct().ToArray();
        if (formations.Length > 1)
            formations = [.. known.Where(c => c!.Voters.Contains(_self.Node)).Select(c => c!.Formation).Distinct()];
        if (formations.Length is 0 && known.Length > 0 || formations.Length > 1)
        {
            Note(
                _self.Address,
                RejectionKind.OtherFormation,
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
        foreach (var peer in Peers.ByNode.Values)
        {
            var isGone = _state?.StageOf(peer.Node) == MemberStage.Removed && !IsThere(peer);
            if (!isGone && RejectionOfRelease(peer) is null)
                continue;
            foreach (var (address, _) in _contacts.Where(c => c.Value.Met == peer.Node).ToArray())
                _contacts.Remove(address);
            Peers = Peers.Without(peer.Node);
            _effects.Add(new AdmissionEffect.Forgot(peer));
        }
    }

    private void SendDueHandshakes()
    {
        foreach (var (address, contact) in _contacts)
        {
            if (contact.NextHandshakeAt > _now)
                continue;
            // A guest that is silent may hear somebody else under this node's name, or be somebody else by now.
            var isWell =
                contact.Met is { } node && Peers.ByNode[node].Address == address && IsThere(Peers.ByNode[node]);
            contact.NextHandshakeAt = _now + (isWell || IsForeignNode(address) ? SlowHandshakeInterval : options.HandshakeInterval);
            // Healthy peers are checked at multiples of the period, so that they share one wake-up.
            if (isWell)
                contact.NextHandshakeAt -= TimeSpan.FromTicks(_now.SinceStart.Ticks % SlowHandshakeInterval.Ticks);
            else
                SendHandshake(address, answerWanted: true);
        }
    }

    private void SendHandshake(string address, bool answerWanted, Rejection? rejection = null) =>
        _effects.Add(new AdmissionEffect.SendHandshake(address, new Handshake(_self, answerWanted) { Rejection = rejection }));

    private bool IsThere(PeerIdentity peer, bool isTurnedAway = false)
    {
        var seen = status(peer.Node);
        var last = seen?.LastHeartbeat is { } heard && heard > _metAt[peer.Node] ? heard : _metAt[peer.Node];
        var allowed = seen?.Report?.Timing is { } timing ? timing.Interval * (timing.Misses + 1) : TimeSpan.Zero;
        allowed += seen?.RoundTrip * 2 ?? TimeSpan.Zero;
        return seen?.Verdict != Verdict.Dead
            && _now - last < (isTurnedAway ? GoneForGoodAfter : GoneAfter).AtLeast(allowed * 2);
    }
}
