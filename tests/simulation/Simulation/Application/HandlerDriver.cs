using Failover.Core.Application;
using Failover.Core.Detection;
using Failover.Simulation.Nodes;

namespace Failover.Simulation.Application;

/// <summary>Hosts the state machines that keep a node's server in its role. Handlers and store requests go on while the node is frozen.</summary>
internal sealed class HandlerDriver(World world, Process process, ReplicatedApplication application)
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan _storeTimeout = TimeSpan.FromMilliseconds(300);

    /// <summary>The wait for a demotion is short, so that former primaries often keep running.</summary>
    private readonly RoleReconciler _reconciler = new(
        new RoleReconcilerOptions(TimeSpan.FromMilliseconds(200), _pollInterval, TimeSpan.FromMilliseconds(200))
    );
    private readonly ApplicationReplication _replication = new(process.Machine.Name);
    private readonly ApplicationHealth _health = new(failures: 3, recoveries: 2);
    private (Epoch In, Instant Until) _held;
    private bool _isAborted;

    private Machine Machine => process.Machine;

    public void Look()
    {
        world.For(Machine, world.Now + _pollInterval, Look);
        var others = world.Machines.Where(m => m.HasData && m != Machine && process.HasMet(m.Name)).ToArray();
        Tell(
            new RoleReconcilerInput.Observed(
                Desired(),
                [.. others.Select(m => m.Name)],
                [.. others.Where(m => m.Process is null).Select(m => m.Name)]
            )
        );
    }

    private DesiredRole Desired()
    {
        if (process.NodeStatus.LeaseOf(default).Current is { HeldUntil: { } until } lease)
            _held = (lease.Epoch, until);
        if (
            process.NodeStatus.Of(default) is { Role: ReplicaRole.Primary or ReplicaRole.Draining, Released: false } own
            && own.Epoch == _held.In
            && process.Now < _held.Until + ApplicationReport.ToleratedPause
        )
            return new(ApplicationRole.Primary, own.Epoch, Machine.Name);
        var view = process.State?.ViewOf(default);
        return new(
            ApplicationRole.Standby,
            view?.Epoch ?? Epoch.None,
            view?.Primary.Node == Machine.Name ? null : view?.Primary.Node
        );
    }

    private void Tell(RoleReconcilerInput input)
    {
        List<RoleReconcilerEffect> effects = [];
        _reconciler.Step(input, process.Now, effects);
        foreach (var effect in effects)
        {
            if (effect is RoleReconcilerEffect.RequestDemotion ask)
                process.Send(ask.Node, p => p.Handler?.Tell(new RoleReconcilerInput.Asked(Machine.Name, ask.Epoch)));
            else if (effect is RoleReconcilerEffect.Demote done)
                process.Send(done.For, p => p.Handler?.Tell(new RoleReconcilerInput.Demoted(Machine.Name, done.Epoch)));
            else if (effect is RoleReconcilerEffect.Abort)
                _isAborted = true;
            else if (effect is RoleReconcilerEffect.Run run)
                Begin(run.Desired);
        }
    }

    private void Begin(DesiredRole desired)
    {
        _isAborted = false;
        var conditions = new RunConditions
        {
            IsPaused = process.State is { Paused: true },
            PrimaryServes =
                desired.Primary is { } primary
                && process.ReportOf(primary) is { Application: null or { Serves: true } },
        };
        Execute(desired, _replication.Begin(desired, conditions));
    }

    private void Execute(DesiredRole desired, ApplicationStep step)
    {
        process.NodeStatus.ApplicationReport = _replication.Report;
        if (step is ApplicationStep.End end)
        {
            End(desired, end.Failure);
            return;
        }

        world.After(Delay(), () =>
        {
            if (Machine.Process != process)
                return;
            var result = _isAborted ? new StepResult("aborted") : Perform(desired, step);
            if (world.Logs)
                world.Log($"{Machine.Name} as {desired}: {step} gives {result}");
            var isTimeout = result.Failure is not null && step is not ApplicationStep.Call;
            world.For(Machine, world.Now + (isTimeout ? _storeTimeout : Delay()), () =>
                Execute(desired, _isAborted ? new ApplicationStep.End("aborted") : _replication.Continue(result))
            );
        });
    }

    private StepResult Perform(DesiredRole desired, ApplicationStep step)
    {
        if (step is ApplicationStep.Call call)
        {
            var server = application.On(Machine);
            var primary = desired.Primary is { } node ? application.On(world.MachineOf(node)) : null;
            return new(server.Execute(call, primary, world.Now)) { Report = application.ReportOf(server) };
        }

        if (!application.ReachesStore(Machine))
            return new("the store does not answer");
        if (step is not ApplicationStep.Write write)
            return new(Failure: null) { Set = application.Set };
        if (application.CannotWrite == Machine)
            return new("timed out");
        if (world.Now < world.Scenario.FaultsFor && application.Random.Chance(0.1))
        {
            // A write can commit after its caller has given up.
            world.After(application.Random.Between(TimeSpan.Zero, _storeTimeout * 8), () =>
                application.TryStore(write.Set)
            );
            return new("timed out");
        }

        return application.TryStore(write.Set) ? new(Failure: null) { Set = application.Set } : new("conflict");
    }

    private void End(DesiredRole desired, string? failure)
    {
        if (failure is null)
            _health.Passed();
        else
            _health.Failed(failure);
        process.NodeStatus.HandlerFault = _health.Fault;
        Tell(
            new RoleReconcilerInput.RunEnded(failure)
            {
                IsStillPrimary =
                    desired.Role == ApplicationRole.Standby && _replication.Report?.Server.Role == ServerRole.Primary,
            }
        );
    }

    private TimeSpan Delay() =>
        TimeSpan.FromMilliseconds(
            application.Random.Between(
                1,
                world.Now < world.Scenario.FaultsFor && application.Random.Chance(0.05) ? 1_000 : 10
            )
        );
}
