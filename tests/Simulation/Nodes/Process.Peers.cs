using Failover.Core.Detection;
using Failover.Core.Membership;
using Failover.Core.Voting;

namespace Failover.Simulation.Nodes;

/// <summary>The peers that a process has met, and its connections to them.</summary>
internal sealed partial class Process
{
    private readonly Dictionary<NodeId, VoterInput.NodeMet> _met = [];

    /// <summary>A firewall has told its peers that this process has exited.</summary>
    public bool HasLookedDead { get; set; }

    /// <summary>To whoever was met under that name. It is heard if the receiver has met this process, too.</summary>
    /// <param name="isData">False for the heartbeat connection.</param>
    public void Send(NodeId to, Action<Process> deliver, bool isData = true)
    {
        if (to == _machine.Name)
            _world.Send(_machine, _machine, deliver);
        if (!_guests.TryGetValue(to, out var other))
            return;
        var sender = new Sender(_id, _door.Door.Guests.Formation);
        if (isData)
            _world.SendData(_machine, other, Receive);
        else
            _world.Send(_machine, other, Receive);

        void Receive(Process p)
        {
            if (p._door.Door.Guests.Hears(sender))
                deliver(p);
        }
    }

    public void Perform(DoorEffect effect)
    {
        switch (effect)
        {
            case DoorEffect.Greet greet:
                _world.SendData(_machine, _world.At(greet.Address), p => p.Tell(new DoorInput.Greeted(greet.Greeting)));
                break;
            case DoorEffect.Met met:
                OnMet(met.Guest);
                break;
            case DoorEffect.Forgot forgot:
                _links.Remove(_guests[forgot.Guest.Node]);
                _guests.Remove(forgot.Guest.Node);
                Tell(new VoterInput.NodeForgotten(forgot.Guest.Node));
                break;
            case DoorEffect.StartAbove above:
                _world.StartAbove(_machine, above.Known);
                break;
            case DoorEffect.Entered when _world.IsCopy(_machine):
                // Nobody can tell it from the original, which must be silent just now. That no disk is used twice is relied on.
                _world.TakeAway(_machine);
                break;
            case DoorEffect.Noted noted when _world.Logs:
                _world.Log($"{_machine.Address} notes: {noted.Message}");
                break;
        }
    }

    public void MeetPeersAgain()
    {
        foreach (var met in _guests.Keys.Select(node => _met[node]).ToArray())
            Tell(met);
    }

    public bool HasMet(NodeId node) => node == _machine.Name || _guests.ContainsKey(node);

    /// <summary>The members under whose names it sees a live, empty duplicate. To this process, they have lost their disks.</summary>
    public IEnumerable<NodeId> Replaced =>
        _guests.Values.Where(_world.IsTwin).Select(twin => twin.Name).Where(node => ReportOf(node) is not null);

    private void OnMet(Caller guest)
    {
        var machine = _world.At(guest.Address);
        if (
            _guests.TryGetValue(guest.Node, out var former)
            && former != machine
            && former is { Process: not null, Paused: false }
            && _voter.Voter.SightOf(guest.Node, Now) is { Verdict: Verdict.Alive }
        )
            throw new Violation(
                "a name has one process",
                $"{_machine.Name} hears {former.Address} as {guest.Node}, and now {machine.Address}"
            );
        if (machine.IsOutsider && !_machine.IsOutsider)
            _world.After(TimeSpan.FromMilliseconds(200), () => _world.TakeAway(machine));
        _guests[guest.Node] = machine;
        _links.Remove(machine);
        Tell(_met[guest.Node] = new VoterInput.NodeMet(guest.Node, guest.Incarnation));
    }

    /// <summary>Dials each node that there is no connection to. A refusal proves that no process is there, or so it seems.</summary>
    private void Connect()
    {
        foreach (var other in _guests.Values.ToArray())
        {
            var known = _links.GetValueOrDefault(other);
            if (known.Open || _world.Refuses(_machine, other) is not { } refused)
                continue;
            if (!refused)
                _links[other] = (other.Run, Open: true);
            Tell(
                new VoterInput.LinkChanged(
                    other.Name,
                    new Incarnation(refused ? known.Run : other.Run),
                    refused ? ProbeState.Refused : ProbeState.Connected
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
        Tell(new VoterInput.LinkChanged(other.Name, new Incarnation(run), ProbeState.Lost));
        Connect();
    }
}
