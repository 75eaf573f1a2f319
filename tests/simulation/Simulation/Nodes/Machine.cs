using Failover.Core.Membership;

namespace Failover.Simulation.Nodes;

/// <summary>One computer: its clock, its disk, its network card, and the process that runs on it or does not.</summary>
internal sealed class Machine(World world, NodeId name, int index, bool hasData, double clockRate)
{
    public NodeId Name => name;
    public int Index => index;
    public bool HasData => hasData;

    public string Address { get; } = $"machine{index}";

    /// <summary>It bears the name of another one, and is none of the formation's.</summary>
    public bool IsOutsider { get; init; }

    public static ProtocolLevelRange LastRelease => new(default, ProtocolLevel.Minimum);

    /// <summary>The levels that the installed program speaks.</summary>
    public ProtocolLevelRange SupportedLevels { get; set; } = ProtocolLevelRange.Own;

    /// <summary>When the older release was last put back.</summary>
    public TimeSpan? WentBackAt { get; set; }

    /// <summary>The running process; null while it is down.</summary>
    public Process? Process { get; set; }

    /// <summary>Counts the starts; what belongs to an earlier run never reaches a later one.</summary>
    public long Run { get; set; }

    /// <summary>While not null, it collects the outgoing messages. Each takes a further delay and delivers itself.</summary>
    public List<Action<TimeSpan>>? HeldBack { get; set; }

    /// <summary>Added to the running time of each slow script that starts.</summary>
    public TimeSpan ScriptDelay { get; set; }

    /// <summary>It is configured with a member to join instead of voters.</summary>
    public bool Joins { get; set; }

    /// <summary>It was removed, and nobody starts it.</summary>
    public bool IsSwitchedOff { get; set; }

    public long MessagesSent { get; set; }

    public bool Paused { get; set; }

    /// <summary>How far its wall clock is ahead of true time.</summary>
    public TimeSpan WallError { get; set; }

    /// <summary>The messages that came while the process was stopped, in order.</summary>
    public Queue<Action> Backlog { get; } = new();

    /// <summary>Since when the machine's disk has known its acceptor; survives crashes.</summary>
    public AcceptorState Acceptor { get; set; } = AcceptorState.Initial;

    /// <summary>Which formation the machine's disk says that it belongs to.</summary>
    public FormationId? Formation { get; set; }

    public SimulatedLog[] Logs { get; set; } = [];

    /// <summary>Starts the clock anew at an arbitrary point: instants of two runs have nothing to do with each other.</summary>
    public TimeSpan ClockStartedAt { get; set; }

    /// <summary>The process's monotonic clock, which runs faster or slower than true time.</summary>
    public Instant Clock => new(ClockStartedAt + (world.Now * clockRate));

    /// <summary>The true time at which the clock shows an instant, or the next tick after it.</summary>
    public TimeSpan TrueTimeOf(Instant at) =>
        TimeSpan.FromTicks((long)Math.Ceiling((at.SinceStart - ClockStartedAt).Ticks / clockRate) + 1);
}
