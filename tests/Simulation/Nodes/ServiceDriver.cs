using Failover.Core.Application;
using Failover.Core.Leases;
using Failover.Core.Membership;

namespace Failover.Simulation.Nodes;

/// <summary>A primary service that always takes its whole stop timeout. It must never run on two machines.</summary>
internal sealed class ServiceDriver(World world, Process process)
{
    private static readonly TimeSpan _lookEvery = TimeSpan.FromMilliseconds(50);

    private readonly RoleKeeper _keeper = new(
        new RoleKeeperOptions(LimitsOf(process.Settings).StopsWithin, _lookEvery, TimeSpan.FromSeconds(1))
    );
    private Epoch _epoch;
    private Instant _runsUntil;

    private bool Runs => process.Now < _runsUntil;

    private NodeId Self => process.Machine.Name;

    public static NodeLimits LimitsOf(Settings settings) =>
        new(default, _lookEvery, settings.StopTimeout * LeaseOptions.Margin);

    public void Look()
    {
        world.For(process.Machine, world.Now + _lookEvery, Look);
        if (process.State is not { } state)
            return;

        var lease = process.Board.LeaseOf(default).Current;
        var leads = lease.HeldUntil > process.Now && !process.Board.LimitsArePending;
        if (leads && Runs && lease.Epoch == _epoch)
            _runsUntil = process.Now + process.Settings.StopTimeout;
        var others = world.Machines.Where(m => m.HasData && m.Name != Self && process.HasMet(m.Name)).ToArray();
        Tell(
            new RoleKeeperInput.Looked(
                new RoleWish(leads ? ApplicationRole.Primary : ApplicationRole.Standby, lease.Epoch, null),
                [.. others.Select(m => m.Name)],
                [.. others.Where(m => m.Process is null).Select(m => m.Name)]
            )
            {
                State = state,
                Self = Self,
            }
        );
    }

    private void Tell(RoleKeeperInput input)
    {
        List<RoleKeeperEffect> effects = [];
        _keeper.Step(input, process.Now, effects);
        foreach (var effect in effects)
        {
            if (effect is RoleKeeperEffect.AskToStepAside ask)
                process.Send(ask.Node, p => p.Service?.Tell(new RoleKeeperInput.Asked(Self, ask.Epoch)));
            else if (effect is RoleKeeperEffect.StepAside aside)
                process.Send(aside.For, p => p.Service?.Tell(new RoleKeeperInput.SteppedAside(Self, aside.Epoch)));
            else if (effect is RoleKeeperEffect.Run run)
                Run(run.Wish);
        }
    }

    private void Run(RoleWish wish)
    {
        var starts = wish.Role == ApplicationRole.Primary;
        _epoch = starts ? wish.Epoch : default;
        if (
            starts
            && process.Board.LeaseOf(default).Current is var lease
            && lease.Epoch == _epoch
            && lease.HeldUntil > process.Now
        )
        {
            if (world.Machines.FirstOrDefault(m => m.Name != Self && m.Process?.Service is { Runs: true }) is { } other)
                throw new Violation("a service runs once", $"{Self} starts it while {other.Name} runs it");
            _runsUntil = process.Now + process.Settings.StopTimeout;
        }

        world.For(process.Machine, starts ? world.Now : process.Machine.TrueTimeOf(_runsUntil), () =>
            Tell(new RoleKeeperInput.RunEnded(null))
        );
    }
}
