using System.Diagnostics;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Voting;

namespace Failover.Core.Membership;

/// <param name="Self">This process, with the configured voters and the formation ID from its disk.</param>
/// <param name="Seeds">The addresses to contact first.</param>
internal sealed record AdmissionOptions(PeerIdentity Self, IReadOnlyCollection<string> Seeds)
{
    /// <summary>The formation state on disk, which may be outdated.</summary>
    public FormationState? Remembered { get; init; }

    /// <summary>How often a handshake is retried until the peer replies.</summary>
    public TimeSpan HandshakeInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a starting process waits for rejections before it is admitted, unless all peers reply sooner.</summary>
    public TimeSpan AskFor { get; init; } = TimeSpan.FromMilliseconds(300);
}

/// <summary>
/// Decides which processes this node communicates with. Sends a handshake to every known address, rejects foreign nodes with a reason,
/// and keeps this node out while another live process has its name.
/// </summary>
/// <remarks>
/// Two formations can use the same names and numbers, and so can two processes: (1) a node's configuration or whole disk is copied and
/// started elsewhere, (2) the copy has a higher incarnation, which normally proves that the older process has exited, (3) voters would
/// end the lease of a primary that is still serving. So a process is admitted only after its handshakes, and peers accept one process per
/// name. A pure state machine: a single owner drives it and executes its effects in order.
/// </remarks>
/// <param name="status">The local voter's status of another node; null if it has none.</param>
internal sealed partial class PeerAdmission(AdmissionOptions options, Func<NodeId, PeerStatus?> status)
{
    /// <summary>A process at another address may replace one that has been silent for this long.</summary>
    private static readonly TimeSpan GoneAfter = TimeSpan.FromSeconds(1);

    /// <summary>The same for a process that was rejected as a duplicate: the silence may be a network partition.</summary>
    private static readonly TimeSpan GoneForGoodAfter = TimeSpan.FromSeconds(10);

    /// <summary>How often handshakes are retried after a rejection, and admitted peers are checked for liveness.</summary>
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

    /// <summary>The formation that this node is joining, while it has none of its own.</summary>
    private FormationId? _joined;

    // Valid during the current step.
    private Instant _now;
    private ICollection<AdmissionEffect> _effects = [];

    /// <summary>An address at which there is, or may be, another process.</summary>
    private sealed class Contact
    {
        public Instant NextHandshakeAt { get; set; }

        /// <summary>The process there has identified itself, or was rejected.</summary>
        public bool HasAnswered { get; set; }

        /// <summary>The peer that was admitted at this address.</summary>
        public NodeId? Met { get; set; }

        /// <summary>From its last handshake.</summary>
        public PeerIdentity? Identity { get; set; }
    }

    /// <summary>An immutable snapshot, replaced on each change.</summary>
    public AdmittedPeers Peers { get; private set; } =
        // An accepted state may belong to a failed bootstrap.
        options.Remembered
            is { } state
        && state.Formation == options.Self.Formation
            ? new AdmittedPeers(null).In(state)
            : new AdmittedPeers(options.Self.Formation);

    /// <summary>Until it is admitted, this node only exchanges handshakes.</summary>
    public bool IsAdmitted => _self.IsAdmitted;

    /// <summary>
    /// Another process had this node's name while this one already had data. The data may be a copy that lacks writes which the other has
    /// acknowledged since, and only an operator can decide that.
    /// </summary>
    public bool IsExcluded => _self.Waits && options.Self.Formation is not null;

    public Instant? NextDeadline
    {
        get
        {
            Instant? next = IsAdmitted || IsExcluded ? null : _asksUntil;
            foreach (var contact in _contacts.Values)
                next = Instant.Earliest(next, contact.NextHandshakeAt);
            return Instant.Earliest(next, NextExpiry);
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
        // A peer that is still starting only gets a reply. It is added once both sides are admitted.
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
                _effects.Add(new AdmissionEffect.Admitted(peer));
            }
        }

        if (answerWanted)
            SendHandshake(peer.Address, answerWanted: false);
    }

    /// <summary>Admits this node once all contacts have replied, or the wait has timed out.</summary>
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
    /// A node without a formation joins that of its peers. If they report several, it joins the one that lists it as a voter, since it
    /// must have lost its disk.
    /// </summary>
    /// <returns>False while the formation is ambiguous.</returns>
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
            _effects.Add(new AdmissionEffect.Removed(peer));
        }
    }

    private void SendDueHandshakes()
    {
        foreach (var (address, contact) in _contacts)
        {
            if (contact.NextHandshakeAt > _now)
                continue;
            // A silent peer may have admitted another process under this node's name, or may have been replaced.
            var isWell =
                contact.Met is { } node && Peers.ByNode[node].Address == address && IsThere(Peers.ByNode[node]);
            contact.NextHandshakeAt =
                _now + (isWell || IsForeignNode(address) ? SlowHandshakeInterval : options.HandshakeInterval);
            // Healthy peers are checked at multiples of the period, so that they share one wake-up.
            if (isWell)
                contact.NextHandshakeAt -= TimeSpan.FromTicks(_now.SinceStart.Ticks % SlowHandshakeInterval.Ticks);
            else
                SendHandshake(address, answerWanted: true);
        }
    }

    private void SendHandshake(string address, bool answerWanted, Rejection? rejection = null) =>
        _effects.Add(
            new AdmissionEffect.SendHandshake(address, new Handshake(_self, answerWanted) { Rejection = rejection })
        );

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
