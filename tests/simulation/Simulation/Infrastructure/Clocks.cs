using Failover.Simulation.Nodes;

namespace Failover.Simulation.Infrastructure;

/// <summary>Wall clock faults, and the conditions that limit the replicated clock's accuracy.</summary>
internal sealed class Clocks(World world)
{
    public bool AWallClockWasWrong { get; private set; }

    /// <summary>A sole voter serves without a second clock to compare with.</summary>
    public bool WrongClockVotedAlone =>
        AWallClockWasWrong && world.Register.SoleVoters.Contains(world.Machines[world.Scenario.BadClock].Name);

    /// <summary>The longest that a message has taken so far, including its wait at a frozen or hung receiver.</summary>
    public TimeSpan MaxDelay => world.Network.MaxTransit + world.Processes.HungFor;

    /// <summary>What a wall clock shows that is wrong by <paramref name="error"/>. A run begins in October 2027.</summary>
    public WallTime WallAt(TimeSpan error) =>
        new((long)(TimeSpan.FromDays(21_100) + world.Now + error).TotalMilliseconds);

    /// <summary>By 10 ms to four months, in either direction, or back to the true time.</summary>
    public void SetWallClock() =>
        SetWallClock(
            world.Machines[world.Scenario.BadClock],
            TimeSpan.FromMilliseconds(
                Math.Pow(10, world.ExecutionRandom.Between(1, 10)) * world.ExecutionRandom.Pick([-1, -1, 0, 1, 1])
            )
        );

    public void SetWallClock(Machine machine, TimeSpan error) =>
        (AWallClockWasWrong, machine.WallError) = (true, error);
}
