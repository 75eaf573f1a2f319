using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation.Infrastructure;

/// <summary>Messages get lost, doubled, late and out of order, as much as the scenario says.</summary>
internal sealed class Network(World world, SeededRandom random, int machines)
{
    private readonly bool[,] _cut = new bool[machines, machines];

    /// <summary>How many faults block each data connection, while heartbeats and votes pass.</summary>
    private readonly int[,] _dataCut = new int[machines, machines];

    private readonly TimeSpan[,] _lastDelivery = new TimeSpan[machines, machines];
    private readonly HashSet<Machine> _refusing = [];

    /// <summary>Extra loss while a storm goes on.</summary>
    public double StormLoss { get; set; }

    /// <summary>Null unless a scripted scenario drives the run.</summary>
    public Scripted.MessageRules? Rules { get; set; }

    /// <summary>The longest that a message has taken so far, including its wait at a frozen receiver.</summary>
    public TimeSpan MaxTransit { get; private set; }

    /// <summary>The time that everything a machine sends waits in a queue.</summary>
    public Dictionary<Machine, TimeSpan> CongestedUplinks { get; } = [];

    /// <summary>The machines whose links lose 10% of the packets. TCP hides each loss behind a stall.</summary>
    public HashSet<Machine> LossyLinks { get; } = [];

    public bool IsCut(Machine from, Machine to) => _cut[from.Index, to.Index];

    public void Cut(Machine from, Machine to, bool cut) => _cut[from.Index, to.Index] = cut;

    public bool Connected(Machine one, Machine other) => !IsCut(one, other) && !IsCut(other, one);

    /// <summary>Blocks the data connections of a machine in both directions, to the given peers.</summary>
    /// <returns>Restores them.</returns>
    public Action CutData(Machine machine, params Machine[] peers)
    {
        Block(1);
        return () => Block(-1);

        void Block(int change)
        {
            foreach (var peer in peers)
                _dataCut[machine.Index, peer.Index] = _dataCut[peer.Index, machine.Index] += change;
        }
    }

    /// <summary>Sends on the data connection, which carries everything but heartbeats and the register's messages.</summary>
    /// <inheritdoc cref="Send" path="/param"/>
    public void SendData(Machine from, Machine to, Action<Process> deliver, long run = 0)
    {
        if (world.IsHealed || _dataCut[from.Index, to.Index] == 0)
            Send(from, to, deliver, run);
    }

    /// <param name="run">Only this run of the receiver: the message travels on a connection that ends with it. 0: any.</param>
    public void Send(Machine from, Machine to, Action<Process> deliver, long run = 0)
    {
        if (from == to)
        {
            Deliver(to, to.Run, TimeSpan.FromMicroseconds(10), deliver);
            return;
        }

        from.MessagesSent++;
        if (IsCut(from, to) || IsDropped())
            return;
        if (from.HeldBack is { } held)
        {
            var sentAt = world.Now;
            held.Add(extra => Deliver(to, run, Latency(from, to) + extra, deliver, sentAt));
            return;
        }

        Deliver(to, run, Delay(from, to), deliver);
        if (!world.IsHealed && random.Chance(world.Scenario.Duplication))
            Deliver(to, run, Delay(from, to) + (world.Scenario.MaxDelay * (3 * random.Unit())), deliver);
    }

    /// <summary>The held messages arrive in random order within <paramref name="spread"/>.</summary>
    public void LetThrough(Machine from, TimeSpan spread)
    {
        from.HeldBack?.ForEach(deliver => deliver(spread * random.Unit()));
        from.HeldBack = null;
    }

    /// <summary>Between a client and a machine; clients are never cut off, so that requests keep coming everywhere.</summary>
    public void SendFromClient(Machine to, Action<Process> deliver)
    {
        if (!IsDropped())
            Deliver(to, 0, RandomDelay(), deliver);
    }

    public void SendToClient(Action deliver)
    {
        if (!IsDropped())
            world.After(RandomDelay(), deliver);
    }

    public bool IsResetting(Machine machine) => _refusing.Contains(machine);

    public void Heal()
    {
        StormLoss = 0;
        CongestedUplinks.Clear();
        LossyLinks.Clear();
        _refusing.Clear();
        Array.Clear(_cut);

        // A link that has become much slower than the others keeps its standby out of the in-sync set. Here the new latency is
        // permanent, so the nodes are told to accept it, as they do when a peer restarts.
        foreach (var machine in world.Scenario is { Latency.Ticks: > 0, LatencyFrom.Ticks: > 0 } ? world.Machines : [])
            world.For(machine, world.Now, () => machine.Process!.MeetPeersAgain());
    }

    /// <summary>Whether a connection to the machine's process is refused, rightly or not; null: nobody says anything.</summary>
    public bool? Refuses(Machine from, Machine to) =>
        _refusing.Contains(to) ? true
        : Connected(from, to) ? to.Process is null
        : null;

    /// <summary>The kernel says that the connection is closed; if it cannot, the peer finds out when it tries again.</summary>
    public void TellClosed(Machine dead, Machine other, long run)
    {
        if (!Connected(dead, other))
            world.After(TimeSpan.FromMilliseconds(100), () => TellClosed(dead, other, run));
        else
            Deliver(other, other.Run, Latency(dead, other) + RandomDelay(), p => p.OnConnectionClosed(dead, run));
    }

    public void CutThenHeal(Machine machine, FaultKind kind, TimeSpan duration)
    {
        var pairs = kind switch
        {
            FaultKind.CutOff => world.Others(machine).SelectMany(o => new[] { (machine, o), (o, machine) }),
            FaultKind.CutOneWay => world.Random.Below(2) == 0
                ? world.Others(machine).Select(o => (machine, o))
                : world.Others(machine).Select(o => (o, machine)),
            _ => world.Random.Pick([.. world.Others(machine)]) is var other ? [(machine, other), (other, machine)] : [],
        };
        CutThenHeal([.. pairs], duration);
    }

    public void CutThenHeal((Machine From, Machine To)[] cut, TimeSpan duration)
    {
        foreach (var (from, to) in cut)
            Cut(from, to, true);
        world.After(duration, () =>
        {
            foreach (var (from, to) in cut)
                Cut(from, to, false);
        });
    }

    public void Reset(Machine machine, TimeSpan duration)
    {
        if (!_refusing.Add(machine))
            return;
        machine.Process?.HasLookedDead = true;
        CutThenHeal(machine, FaultKind.CutOff, duration);
        foreach (var other in world.Others(machine))
            Deliver(other, other.Run, RandomDelay(), p => p.OnConnectionClosed(machine, machine.Run));
        world.After(duration, () => _refusing.Remove(machine));
    }

    /// <summary>Every link is up or down anew, now and then, until the end.</summary>
    public void Flap(TimeSpan every, TimeSpan end)
    {
        var goesOn = world.Now < end && !world.IsHealed;
        foreach (var one in world.Machines)
        {
            foreach (var other in world.Machines.Where(m => m.Index > one.Index))
            {
                var cut = goesOn && world.Random.Below(2) == 0;
                Cut(one, other, cut);
                Cut(other, one, cut);
            }
        }

        if (goesOn)
            world.After(every * (2 * world.Random.Unit()), () => Flap(every, end));
    }

    private bool IsDropped() => !world.IsHealed && random.Chance(world.Scenario.Loss + StormLoss);

    /// <summary>Fixed for each pair of machines, and the scenario's maximum for a third of the pairs.</summary>
    private TimeSpan Latency(Machine from, Machine to)
    {
        if (world.Scenario.Latency == TimeSpan.Zero || world.Now < world.Scenario.LatencyFrom)
            return TimeSpan.Zero;
        var link = new SeededRandom((world.Scenario.Seed << 8) + (1UL << from.Index) + (1UL << to.Index));
        return world.Scenario.Latency * Math.Min(1, link.Between(0, 1.5));
    }

    private TimeSpan Delay(Machine from, Machine to)
    {
        var delay = Latency(from, to) + RandomDelay() + CongestedUplinks.GetValueOrDefault(from);
        if ((LossyLinks.Contains(from) || LossyLinks.Contains(to)) && random.Chance(0.1))
            delay += TimeSpan.FromMilliseconds(random.Between(13, 30));
        if (!world.Scenario.Ordered)
            return delay;
        var arrives = world.Now + delay;
        var behind = _lastDelivery[from.Index, to.Index];
        if (arrives <= behind)
            arrives = behind + TimeSpan.FromTicks(1);
        _lastDelivery[from.Index, to.Index] = arrives;
        return arrives - world.Now;
    }

    private TimeSpan RandomDelay()
    {
        var delay = TimeSpan.FromMilliseconds(0.1) + (world.Scenario.MaxDelay * random.Unit());
        return !world.IsHealed && random.Chance(world.Scenario.Stragglers) ? delay * (100 * random.Unit()) : delay;
    }

    private void Deliver(Machine to, long run, TimeSpan delay, Action<Process> deliver, TimeSpan? heldSince = null)
    {
        var sentAt = heldSince ?? world.Now;
        world.For(to, run, world.Now + delay, Arrive);

        void Arrive()
        {
            MaxTransit = MaxTransit.AtLeast(world.Now - sentAt);
            deliver(to.Process!);
        }
    }
}
