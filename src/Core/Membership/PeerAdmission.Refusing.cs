namespace Failover.Core.Membership;

/// <summary>Rejections of other processes by this node, and of this node by others.</summary>
internal sealed partial class PeerAdmission
{
    /// <summary>A rejection expires unless it is repeated within this time.</summary>
    private static readonly TimeSpan RefusalLasts = TimeSpan.FromSeconds(5);

    private const int MaxRefusals = 50;

    private readonly Dictionary<
        (string Address, RejectionKind Kind, bool Ours),
        (string Message, Instant Until)
    > _refusals = [];

    /// <summary>The current rejections in both directions, one sentence each.</summary>
    public ImmutableArray<string> Refusals =>
        [
            .. IsExcluded ? [ExclusionReason] : (string[])[],
            .. _refusals.Values.Select(r => r.Message).Order(StringComparer.Ordinal),
        ];

    private string ExclusionReason =>
        $"{_self.Node} will not join: its name was in use when it started, and its data may lack writes that "
        + "the other process has acknowledged since. Once the other process is gone, restart this node: with "
        + "its data if that is the newest, otherwise with an empty data directory";

    private Instant? NextExpiry => _refusals.Count == 0 ? null : _refusals.Values.Select(r => r.Until).Min();

    private Rejection? RejectionOf(Handshake handshake)
    {
        var peer = handshake.From;
        if (Mutant.MeetAnyone)
            return null;
        if (!handshake.IsTrusted)
            return new Rejection(RejectionKind.NoSecret, "the handshake is not signed with failover.secret");
        if (!IsOfOurFormation(peer))
            return new Rejection(RejectionKind.OtherFormation, $"{Describe(peer)} is not {Describe(_self)}");
        if (peer.Node == _self.Node)
            return RejectionOfDuplicateName(peer);
        return RejectionOfRelease(peer) ?? RejectionOfName(peer);
    }

    /// <summary>Below the minimum level, release 0.4.0 follows older rules that this release does not implement.</summary>
    private Rejection? RejectionOfRelease(PeerIdentity peer)
    {
        var isMigrating = Peers.Level < ProtocolLevel.Minimum;
        var detail =
            peer.SupportedLevels.Newest < ProtocolLevel.Minimum
                ? "its release is older than 0.4.0: stop all nodes, upgrade them, and start them again"
            : isMigrating && peer.SupportedLevels.Newest == ProtocolLevel.Minimum
                ? $"the formation is at protocol level {Peers.Level}: run `failover upgrade` with release 0.4.0 first, or upgrade all nodes at once"
            : !peer.SupportedLevels.Contains(Peers.Level ?? default)
                ? $"its release supports protocol level {peer.SupportedLevels.Newest} at most, but the formation is at level {Peers.Level}"
            : null;
        return detail is null ? null : new Rejection(RejectionKind.OtherLevel, detail);
    }

    /// <summary>
    /// Compares formation IDs. If either is unknown, the voter lists must overlap; a node without a voter list joins the formation of its
    /// seeds.
    /// </summary>
    private bool IsOfOurFormation(PeerIdentity peer) =>
        peer.Formation is { } theirs && (_self.Formation ?? _joined) is { } ours
            ? theirs == ours
            : peer.Voters.IsEmpty || _self.Voters.IsEmpty || peer.Voters.Any(v => _self.Voters.Contains(v));

    private static string Describe(PeerIdentity peer)
    {
        var voters = $"voters {string.Join(", ", peer.Voters)}";
        return peer.Formation is { } formation
            ? $"formation {formation.ToString()[..8]} ({voters})"
            : $"a new formation ({voters})";
    }

    /// <summary>
    /// Two processes have this node's name, and an admitted one keeps it. If neither is admitted, one that was rejected before loses.
    /// Otherwise the newer one loses, because the real node may just have restarted.
    /// </summary>
    private Rejection? RejectionOfDuplicateName(PeerIdentity peer)
    {
        if (peer.IsAdmitted)
            return null;
        var comesFirst = peer.Waits == _self.Waits ? peer.Incarnation > _self.Incarnation : peer.Waits;
        return IsAdmitted || comesFirst ? InUse(_self) : null;
    }

    private Rejection? RejectionOfName(PeerIdentity peer)
    {
        if (!Peers.ByNode.TryGetValue(peer.Node, out var holder))
            return null;
        if (holder.Address != peer.Address && IsThere(holder, peer.Waits))
            return InUse(holder);
        return peer.Incarnation < holder.Incarnation
            ? new Rejection(
                RejectionKind.Outdated,
                $"its incarnation is older than the known incarnation {holder.Incarnation}",
                holder.Incarnation
            )
            : null;
    }

    private static Rejection InUse(PeerIdentity holder) =>
        new(RejectionKind.NameInUse, $"the name {holder.Node} is in use by the node at {holder.Address}");

    private void Refuse(PeerIdentity peer, Rejection rejection)
    {
        if (rejection.Kind != RejectionKind.Outdated)
            Note(
                peer.Address,
                rejection.Kind,
                ours: true,
                $"refuses {peer.Node} at {peer.Address}: {rejection.Detail}"
            );
        SendHandshake(peer.Address, answerWanted: false, rejection);
    }

    private void OnRefused(PeerIdentity by, Rejection rejection, bool isTrusted)
    {
        if (rejection.Kind == RejectionKind.Outdated)
        {
            if (isTrusted && rejection.Known > _self.Incarnation)
                _effects.Add(new AdmissionEffect.RestartWithIncarnation(rejection.Known.Value));
            return;
        }

        Note(by.Address, rejection.Kind, ours: false, $"is refused by {by.Node} at {by.Address}: {rejection.Detail}");
        // A node that already has peers keeps running: they know it under this name.
        if (rejection.Kind != RejectionKind.NameInUse || !isTrusted || !Peers.ByNode.IsEmpty)
            return;
        // The rejecting peer is asked every second. If the rejections stop for this long, the name is free.
        if (!_self.Waits && options.Self.Formation is not null)
            _effects.Add(new AdmissionEffect.LogMessage(ExclusionReason));
        _self = _self with { IsAdmitted = false, Waits = true };
        _nameInUseUntil = _now + GoneForGoodAfter;
        _asksUntil = _nameInUseUntil;
    }

    private void Note(string address, RejectionKind kind, bool ours, string message)
    {
        var isNew = !_refusals.ContainsKey((address, kind, ours));
        if (isNew && _refusals.Count >= MaxRefusals)
            return;
        _refusals[(address, kind, ours)] = ($"{_self.Node} {message}", _now + RefusalLasts);
        if (isNew)
            _effects.Add(new AdmissionEffect.LogMessage($"{_self.Node} {message}"));
    }

    /// <summary>Whether the process at the address was rejected, or has rejected this node.</summary>
    public bool IsForeignNode(string address) => _refusals.Keys.Any(r => r.Address == address);

    /// <summary>Clears only this node's rejections. The peer's own expire when it stops repeating them.</summary>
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
