using Failover.Core.Application;
using Failover.Core.Leases;
using Failover.Core.Membership;

namespace Failover.Simulation.Nodes;

/// <summary>A primary service that always takes its whole stop timeout. It must never run on two machines.</summary>
internal sealed class ServiceDriver(World world, Process process)
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(50);

    private readonly RoleReconciler _keeper = new(
        new RoleReconcilerOptions(LimitsOf(process.Settings).StopsWithin, _pollInterval, TimeSpan.FromSeconds(1))
    );
    private Epoch _epoch;
    private Instant _runsUntil;

    private bool Runs => process.Now < _runsUntil;

    private NodeId Self => process.Machine.Name;

    public static NodeLimits LimitsOf(Settings settings) =>
        new(default, _pollInterval, settings.StopTimeout * LeaseOptions.Margin);

    public void Look()
    {
        world.For(process.Machine, world.Now + _pollInterval, Look);
        if (process.State is not { } state)
            return;

        var lease = process.NodeStatus.LeaseOf(default).Current;
        var leads = lease.HeldUntil > process.Now && !process.NodeStatus.LimitsArePending;
        if (leads && Runs && lease.Epoch == _epoch)
            _runsUntil = process.Now + process.Settings.StopTimeout;
        var others = world.Machines.Where(m => m.HasData && m.Name != Self && process.HasMet(m.Name)).ToArray();
        Tell(
            new RoleReconcilerInput.Observed(
                new DesiredRole(leads ? ApplicationRole.Primary : ApplicationRole.Standby, lease.Epoch, null),
                [.. others.Select(m => m.Name)],
                [.. others.Where(m => m.Process is null).Select(m => m.Name)]
            )
            {
                State = state,
                Self = Self,
            }
        );
    }

    private void Tell(RoleReconcilerInput input)
    {
        List<RoleReconcilerEffect> effects = [];
        _keeper.Step(input, process.Now, effects);
        foreach (var effect in effects)
        {
            if (effect is RoleReconcilerEffect.RequestDemotion ask)
                process.Send(ask.Node, p => p.Service?.Tell(new RoleReconcilerInput.Asked(Self, ask.Epoch)));
            else if (effect is RoleReconcilerEffect.Demote aside)
                process.Send(aside.For, p => p.Service?.Tell(new RoleReconcilerInput.Demoted(Self, aside.Epoch)));
            else if (effect is RoleReconcilerEffect.Run run)
                Run(run.Desired);
        }
    }

    private void Run(DesiredRole desired)
    {
        var starts = desired.Role == ApplicationRole.Primary;
        _epoch = starts ? desired.Epoch : default;
        if (
            starts
            && process.NodeStatus.LeaseOf(default).Current is var lease
            && lease.Epoch == _epoch
            && lease.HeldUntil > process.Now
        )
        {
            if (world.Machines.FirstOrDefault(m => m.Name != Self && m.Process?.Service is { Runs: true }) is { } other)
                throw new Violation("a service runs once", $"{Self} starts it while {other.Name} runs it");
            _runsUntil = process.Now + process.Settings.StopTimeout;
        }

        world.For(process.Machine, starts ? world.Now : process.Machine.TrueTimeOf(_runsUntil), () =>
            Tell(new RoleReconcilerInput.RunEnded(null))
        );
    }
}
