using Failover.Core.Detection;
using Failover.Core.Membership;
using Failover.Core.Voting;

namespace Failover.Simulation.Nodes;

/// <summary>The peers that a process has met, and its connections to them.</summary>
internal sealed partial class Process
{
    private readonly Dictionary<NodeId, VoterInput.PeerAdmitted> _met = [];

    /// <summary>A firewall has told its peers that this process has exited.</summary>
    public bool HasLookedDead { get; set; }

    /// <summary>To whoever was met under that name. It is heard if the receiver has met this process, too.</summary>
    /// <param name="isData">False for the heartbeat connection.</param>
    public void Send(NodeId to, Action<Process> deliver, bool isData = true)
    {
        if (to == _machine.Name)
            _world.Network.Send(_machine, _machine, deliver);
        if (!_peers.TryGetValue(to, out var other))
            return;
        var sender = new Sender(_id, _admission.Admission.Peers.Formation);
        if (isData)
            _world.Network.SendData(_machine, other, Receive);
        else
            _world.Network.Send(_machine, other, Receive);

        void Receive(Process p)
        {
            if (p._admission.Admission.Peers.Accepts(sender))
                deliver(p);
        }
    }

    public void Perform(AdmissionEffect effect)
    {
        switch (effect)
        {
            case AdmissionEffect.SendHandshake sendHandshake:
                _world.Network.SendData(_machine, _world.At(sendHandshake.Address), p =>
                    p.Tell(new AdmissionInput.HandshakeReceived(sendHandshake.Handshake))
                );
                break;
            case AdmissionEffect.Admitted met:
                OnMet(met.Peer);
                break;
            case AdmissionEffect.Removed forgot:
                _links.Remove(_peers[forgot.Peer.Node]);
                _peers.Remove(forgot.Peer.Node);
                Tell(new VoterInput.PeerRemoved(forgot.Peer.Node));
                break;
            case AdmissionEffect.RestartWithIncarnation above:
                _world.Processes.RestartWithIncarnation(_machine, above.Known);
                break;
            case AdmissionEffect.Entered when _world.Intruders.IsCopy(_machine):
                // Nobody can tell it from the original, which must be silent just now. That no disk is used twice is relied on.
                _world.Intruders.TakeAway(_machine);
                break;
            case AdmissionEffect.LogMessage logged when _world.Logs:
                _world.Log($"{_machine.Address} notes: {logged.Message}");
                break;
        }
    }

    public void MeetPeersAgain()
    {
        foreach (var met in _peers.Keys.Select(node => _met[node]).ToArray())
            Tell(met);
    }

    public bool HasMet(NodeId node) => node == _machine.Name || _peers.ContainsKey(node);

    /// <summary>The members under whose names it sees a live, empty duplicate. To this process, they have lost their disks.</summary>
    public IEnumerable<NodeId> Replaced =>
        _peers
            .Values.Where(_world.Intruders.IsTwin)
            .Select(twin => twin.Name)
            .Where(node => ReportOf(node) is not null);

    private void OnMet(PeerIdentity peer)
    {
        var machine = _world.At(peer.Address);
        if (
            _peers.TryGetValue(peer.Node, out var previous)
            && previous != machine
            && previous is { Process: not null, Paused: false }
            && _voter.Voter.StatusOf(peer.Node, Now) is { Verdict: Verdict.Alive }
        )
            throw new Violation(
                "a name has one process",
                $"{_machine.Name} hears {previous.Address} as {peer.Node}, and now {machine.Address}"
            );
        if (machine.IsOutsider && !_machine.IsOutsider)
            _world.After(TimeSpan.FromMilliseconds(200), () => _world.Intruders.TakeAway(machine));
        _peers[peer.Node] = machine;
        _links.Remove(machine);
        Tell(_met[peer.Node] = new VoterInput.PeerAdmitted(peer.Node, peer.Incarnation));
    }

    /// <summary>Dials each node that there is no connection to. A refusal proves that no process is there, or so it seems.</summary>
    private void Connect()
    {
        foreach (var other in _peers.Values.ToArray())
        {
            var known = _links.GetValueOrDefault(other);
            if (known.Open || _world.Network.Refuses(_machine, other) is not { } refused)
                continue;
            if (!refused)
                _links[other] = (other.Run, Open: true);
            Tell(
                new VoterInput.LinkChanged(
                    other.Name,
                    new Incarnation(refused ? known.Run : other.Run),
                    refused ? HeartbeatLinkState.Refused : HeartbeatLinkState.Connected
                )
            );
        }
    }

    /// <summary>The kernel of the peer's host closed the connection, as it does when the process ends.</summary>
    public void OnConnectionClosed(Machine other, long run)
    {
        if (_links.GetValueOrDefault(other) is not { Open: true } link || link.Run != run)
            return;
        _links[other] = (run, Open: false);
        Tell(new VoterInput.LinkChanged(other.Name, new Incarnation(run), HeartbeatLinkState.Lost));
        Connect();
    }
}
