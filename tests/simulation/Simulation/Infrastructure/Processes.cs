using Failover.Core.Membership;
using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation.Infrastructure;

/// <summary>Starts, freezes and crashes the machines' processes.</summary>
internal sealed class Processes(World world)
{
    private readonly HashSet<Machine> _lost = [];

    /// <summary>The total duration of all hangs so far.</summary>
    public TimeSpan HungFor { get; private set; }

    /// <summary>Lost for good after the healing.</summary>
    public IReadOnlySet<Machine> Lost => _lost;

    /// <summary>The machine that stays down after the healing.</summary>
    public Machine? Dead { get; set; }

    public void CrashThenStart(Machine machine, TimeSpan downFor, bool wipe)
    {
        if (machine.Process is null)
            return;
        Crash(machine);
        if (wipe)
            world.Disks.Wipe(machine);
        world.After(downFor, () => Start(machine));
    }

    public void Crash(Machine machine)
    {
        if (machine.Process is null)
            return;
        var isDurable = machine.Process.Settings.Durable;
        var run = machine.Run;
        machine.Process = null;
        machine.Paused = false;
        machine.Backlog.Clear();
        for (var p = 0; p < machine.Logs.Length; p++)
        {
            if (isDurable)
                machine.Logs[p].Crash(world.Random);
            else
                machine.Logs[p] = world.Disks.NewLog();
        }

        foreach (var other in world.Everyone)
        {
            if (other != machine)
                world.Network.TellClosed(machine, other, run);
        }

        world.Monitors.OnCrash(machine);
    }

    public void Start(Machine machine)
    {
        if (machine.Process is not null || machine.IsSwitchedOff || Lost.Contains(machine) || machine == Dead)
            return;
        machine.Run++;
        if (world.Scenario.IsUpgrade && !machine.IsOutsider && !machine.Joins && machine.Run > 1)
            world.Upgrade.InstallRelease(machine);
        machine.ClockStartedAt = TimeSpan.FromMilliseconds(world.Random.Between(1, 1_000_000)) - world.Now;
        var settings = Settings.Draw(world.Scenario, machine.Index, world.Random);
        if (world.Scenario.MixesSettings && !settings.Durable)
            world.Disks.Wipe(machine);
        machine.Process = new Process(world, machine, settings);
        machine.Process.Start();
        world.Monitors.Place();
    }

    public void Pause(Machine machine, TimeSpan duration)
    {
        if (machine.Process is null || machine.Paused)
            return;
        machine.Paused = true;
        var run = machine.Run;
        world.After(duration, () =>
        {
            if (machine.Run == run && machine.Paused)
                Resume(machine);
        });
    }

    public string? Hang(Machine machine, Fault fault, TimeSpan duration)
    {
        if (machine.Process?.ReplicaOf(new PartitionId(fault.Index % world.Scenario.Partitions)) is not { } partition)
            return "the target has no replica";
        partition.Hang(true);
        HungFor += duration;
        world.For(machine, world.Now + duration, () => partition.Hang(false));
        return null;
    }

    public void Lose(Machine[] lost)
    {
        if (world.Logs)
            world.Log($"LOST {string.Join(", ", lost.Select(m => m.Name))}");
        _lost.UnionWith(lost);
        foreach (var machine in lost)
            Crash(machine);
    }

    /// <summary>A node ends its run, and begins another one above an incarnation that the others know.</summary>
    public void RestartWithIncarnation(Machine machine, Incarnation known) => world.For(machine, world.Now, () =>
        {
            Crash(machine);
            machine.Run = Math.Max(machine.Run, known.Value);
            if (!machine.IsOutsider)
                Start(machine);
        });

    public void Heal(Machine machine)
    {
        if (machine == Dead)
            return;
        if (machine.Paused)
            Resume(machine);
        foreach (var partition in machine.Process?.Replicas.ToArray() ?? [])
            partition.Hang(false);
        machine.Process?.NodeStatus.HealthFault = null;
        if (machine.Process is { } process && process.Replicas.Any(p => p.Replica.Role == ReplicaRole.Failed))
            Crash(machine);
        if (machine.Process is { HasLostVotes: true } || machine.Logs.Any(log => log.Failing))
            Crash(machine);
        if (machine.SupportedLevels != ProtocolLevelRange.Own || machine.Process is { IsExcluded: true })
            Crash(machine);
        Start(machine);
    }

    /// <summary>Like a container at its CPU limit, the process runs for 20 ms between pauses.</summary>
    public void Throttle(Machine machine, TimeSpan pause, TimeSpan until)
    {
        if (world.IsHealed || world.Now >= until)
            return;
        Pause(machine, pause);
        world.After(pause + TimeSpan.FromMilliseconds(20), () => Throttle(machine, pause, until));
    }

    private static void Resume(Machine machine)
    {
        machine.Paused = false;
        // Handling one may end the process; what is left is then gone with it.
        while (machine.Process is not null && machine.Backlog.TryDequeue(out var action))
            action();
    }
}
