using Failover.Simulation.Nodes;

namespace Failover.Simulation;

/// <summary>Messages get lost, doubled, late and out of order, as much as the scenario says.</summary>
internal sealed partial class World
{
    private readonly SeededRandom _network;
    private readonly bool[,] _cut;

    /// <summary>How many faults block each data connection, while heartbeats and votes pass.</summary>
    private readonly int[,] _dataCut;
    private readonly TimeSpan[,] _lastDelivery;
    private bool _healed;

    /// <summary>Extra loss while a storm goes on.</summary>
    public double StormLoss { get; set; }

    /// <summary>Null unless a scripted scenario drives the run.</summary>
    public Scripted.MessageRules? Rules { get; set; }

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
        if (_healed || _dataCut[from.Index, to.Index] == 0)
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
        if (IsCut(from, to) || Lost())
            return;
        if (from.HeldBack is { } held)
        {
            var sentAt = Now;
            held.Add(extra => Deliver(to, run, Latency(from, to) + extra, deliver, sentAt));
            return;
        }

        Deliver(to, run, Delay(from, to), deliver);
        if (!_healed && _network.Chance(Scenario.Duplication))
            Deliver(to, run, Delay(from, to) + (Scenario.MaxDelay * (3 * _network.Unit())), deliver);
    }

    /// <summary>The held messages arrive in random order within <paramref name="spread"/>.</summary>
    public void LetThrough(Machine from, TimeSpan spread)
    {
        from.HeldBack?.ForEach(deliver => deliver(spread * _network.Unit()));
        from.HeldBack = null;
    }

    /// <summary>Between a client and a machine; clients are never cut off, so that requests keep coming everywhere.</summary>
    public void SendFromClient(Machine to, Action<Process> deliver)
    {
        if (!Lost())
            Deliver(to, 0, RandomDelay(), deliver);
    }

    public void SendToClient(Action deliver)
    {
        if (!Lost())
            After(RandomDelay(), deliver);
    }

    private bool Lost() => !_healed && _network.Chance(Scenario.Loss + StormLoss);

    /// <summary>Fixed for each pair of machines, and the scenario's maximum for a third of the pairs.</summary>
    private TimeSpan Latency(Machine from, Machine to)
    {
        if (Scenario.Latency == TimeSpan.Zero || Now < Scenario.LatencyFrom)
            return TimeSpan.Zero;
        var link = new SeededRandom((Scenario.Seed << 8) + (1UL << from.Index) + (1UL << to.Index));
        return Scenario.Latency * Math.Min(1, link.Between(0, 1.5));
    }

    private TimeSpan Delay(Machine from, Machine to)
    {
        var delay = Latency(from, to) + RandomDelay() + CongestedUplinks.GetValueOrDefault(from);
        if ((LossyLinks.Contains(from) || LossyLinks.Contains(to)) && _network.Chance(0.1))
            delay += TimeSpan.FromMilliseconds(_network.Between(13, 30));
        if (!Scenario.Ordered)
            return delay;
        var arrives = Now + delay;
        var behind = _lastDelivery[from.Index, to.Index];
        if (arrives <= behind)
            arrives = behind + TimeSpan.FromTicks(1);
        _lastDelivery[from.Index, to.Index] = arrives;
        return arrives - Now;
    }

    private TimeSpan RandomDelay()
    {
        var delay = TimeSpan.FromMilliseconds(0.1) + (Scenario.MaxDelay * _network.Unit());
        return !_healed && _network.Chance(Scenario.Stragglers) ? delay * (100 * _network.Unit()) : delay;
    }

    private void Deliver(Machine to, long run, TimeSpan delay, Action<Process> deliver, TimeSpan? heldSince = null)
    {
        var sentAt = heldSince ?? Now;
        _queue.Enqueue(new Event(to, run, Arrive), ((Now + delay).Ticks, _order++));

        void Arrive()
        {
            _maxTransit = _maxTransit.AtLeast(Now - sentAt);
            deliver(to.Process!);
        }
    }
}
