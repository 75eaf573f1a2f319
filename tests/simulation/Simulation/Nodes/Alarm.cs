using System.Runtime.CompilerServices;

namespace Failover.Simulation.Nodes;

/// <summary>The one timer of a state machine: rings when its next deadline has come.</summary>
internal sealed class Alarm(
    World world,
    Machine machine,
    Action rings,
    [CallerArgumentExpression(nameof(rings))] string owner = ""
)
{
    private Instant? _armed;
    private long _generation;
    private TimeSpan _rangAt;
    private int _repeats;

    public void Rearm(Instant? next)
    {
        if (next == _armed)
            return;
        _armed = next;
        var generation = ++_generation;
        if (next is not { } at)
            return;
        world.For(machine, machine.TrueTimeOf(at), () =>
        {
            if (generation != _generation)
                return;
            _armed = null;
            (_repeats, _rangAt) = (_rangAt == world.Now ? _repeats + 1 : 0, world.Now);
            if (_repeats > 10_000)
                throw new Violation(
                    "no spinning",
                    $"{machine.Name} keeps the deadline {at} at {machine.Clock}: {owner}"
                );
            rings();
        });
    }
}
