using Failover.Simulation.Nodes;

namespace Failover.Simulation;

/// <summary>Wall clock faults, and the conditions that limit the replicated clock's accuracy.</summary>
internal sealed partial class World
{
    public bool AWallClockWasWrong { get; private set; }

    /// <summary>A sole voter serves without a second clock to compare with.</summary>
    public bool WrongClockVotedAlone =>
        AWallClockWasWrong && Register.SoleVoters.Contains(Machines[Scenario.BadClock].Name);

    /// <summary>The longest that a message has taken so far, including its wait at a frozen receiver.</summary>
    public TimeSpan MaxDelay => _maxTransit + _hangs;

    private TimeSpan _maxTransit;
    private TimeSpan _hangs;

    /// <summary>What a wall clock shows that is wrong by <paramref name="error"/>. A run begins in October 2027.</summary>
    public WallTime WallAt(TimeSpan error) => new((long)(TimeSpan.FromDays(21_100) + Now + error).TotalMilliseconds);

    /// <summary>By 10 ms to four months, in either direction, or back to the true time.</summary>
    private void SetWallClock() =>
        SetWallClock(
            Machines[Scenario.BadClock],
            TimeSpan.FromMilliseconds(
                Math.Pow(10, ExecutionRandom.Between(1, 10)) * ExecutionRandom.Pick([-1, -1, 0, 1, 1])
            )
        );

    public void SetWallClock(Machine machine, TimeSpan error) =>
        (AWallClockWasWrong, machine.WallError) = (true, error);
}
