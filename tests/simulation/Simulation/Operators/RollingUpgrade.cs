using Failover.Core.Membership;
using Failover.Simulation.Nodes;

namespace Failover.Simulation.Operators;

/// <summary>Installs the newer release at restarts, and sometimes the older one again.</summary>
internal sealed class RollingUpgrade(World world)
{
    /// <summary>When a Monitor first decided to use the newest level.</summary>
    public TimeSpan? LevelProposedAt { get; set; }

    public void InstallRelease(Machine machine)
    {
        var goesBack = MayGoBack(machine) && world.Random.Below(4) == 0;
        if (goesBack && machine.SupportedLevels == ProtocolLevelRange.Own)
            machine.WentBackAt = world.Now;
        machine.SupportedLevels = goesBack ? Machine.LastRelease : ProtocolLevelRange.Own;
    }

    /// <summary>
    /// A voter whose running program does not speak the state's level. One that was silent for long may have lost its name to another
    /// process, and the others ask that one. A downgrade loses the race against a delayed heartbeat of the newer release.
    /// </summary>
    public Machine? LeftBehind(FormationState state) =>
        world.Machines.FirstOrDefault(m =>
            m.Process is not null
            && state.Voters.Contains(m.Name)
            && !m.SupportedLevels.Contains(state.Level)
            && !(LevelProposedAt - m.WentBackAt < world.Clocks.MaxDelay + TimeSpan.FromMilliseconds(100))
            && !world.Outsiders.Any(o => o.Name == m.Name && o.Process is not null)
        );

    /// <summary>
    /// Every restart is a chance to install the newer release. The older one can come back while another node runs it, too: after that
    /// the level may rise at any moment.
    /// </summary>
    private bool MayGoBack(Machine machine) =>
        !world.IsHealed
        && world.Machines.Any(m =>
            m != machine
            && m.Process is not null
            && m.SupportedLevels.Newest < ProtocolLevel.Newest
            && !world.Voting.WasAskedToLeave(m)
        );
}
