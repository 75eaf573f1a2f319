using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;
using static Failover.Simulation.Scenarios.FaultKind;

namespace Failover.Simulation.Injection;

/// <summary>Injects the scenario's faults. One that is impossible at its time is retried, and counted as skipped if it stays so.</summary>
internal sealed class FaultSchedule(World world)
{
    private static readonly TimeSpan _retryEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>The preconditions that depend only on the target and on the partition's view.</summary>
    /// <returns>Null if they hold.</returns>
    public static string? WhyNot(FaultKind kind, Machine target, View? view) =>
        kind switch
        {
            Crash or CrashAndWipe or Ailment or WipeVoter or WipeMajority when target.Process is null =>
                "the target is down",
            Pause
            or DiskFails
            or MonitorDoubled
            or ForcedFailover
            or ForcedFailoverWithLoss
            or PauseFormation
            or Maintenance when target is not { Process: not null, Paused: false } => "the target is down or frozen",
            DiskFails when !target.Process!.Replicas.Any() => "the target has no replica",
            WipeMajority when target is not { Formation: not null, Acceptor.Forgetful: false } =>
                "the survivor has no votes",
            Switchover
            or AddVoter
            or ReplaceVotersOfPrimary
            or VotersRestart
            or DamagedSuccessor
            or >= DelayedMessages
            and <= CrashDuringMove when view is null => "there is no formation yet",
            >= DelayedMessages and <= CrashDuringMove when view.InSync.Length < 2 => "no standby is in sync",
            _ => null,
        };

    public void Plan()
    {
        world.Coverage.Faults.Plan(world.Scenario.Faults.Count);
        foreach (var fault in world.Scenario.Faults)
            world.After(fault.At, () => Attempt(fault));
    }

    private void Attempt(Fault fault)
    {
        if (world.Faults.Happen(fault) is not { } reason)
            return;
        if (world.Logs)
            world.Log($"    not possible: {reason}");
        if (world.Now + _retryEvery < world.Scenario.FaultsFor)
            world.After(_retryEvery, () => Attempt(fault));
        else
            world.Coverage.Faults.Skip($"{fault.Kind}: {reason}");
    }
}
