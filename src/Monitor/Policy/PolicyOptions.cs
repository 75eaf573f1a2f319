using Failover.Core.Detection;

namespace Failover.Monitor.Policy;

internal sealed record PolicyOptions
{
    public required NodeId Self { get; init; }

    /// <summary>The voters of a formation yet to be founded.</summary>
    public required ImmutableArray<NodeId> Voters { get; init; }

    /// <summary>How many partitions a new formation gets.</summary>
    public int Partitions { get; init; } = 1;

    /// <summary>The identity a new formation would get.</summary>
    public required FormationId NewFormation { get; init; }

    /// <summary>The decisions that this instance may take.</summary>
    public PolicyRole PolicyRole { get; init; } = PolicyRole.Operator;

    public required DetectionOptions Detection { get; init; }

    /// <summary>Whether what a newer release adds is used as soon as all members run it (<c>failover.upgrade</c>).</summary>
    public bool UpgradesItself { get; init; } = true;

    /// <summary>How long a bootstrap waits for replicas that are still starting, once all voters are up.</summary>
    /// <value>Default 2 s.</value>
    public TimeSpan BootstrapTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>After how long without a Monitor the best standby may propose itself (<c>failover.monitor.absence-timeout</c>).</summary>
    /// <value>Default 2 s.</value>
    public TimeSpan AbsenceTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long the promotion of a restarted replica waits for the other in-sync replicas (<c>failover.monitor.recovery-wait</c>).</summary>
    /// <value>Default 30 s.</value>
    public TimeSpan RecoveryWait { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a node may be down before its copies are rebuilt elsewhere (<c>failover.replication.rebuild-after</c>).</summary>
    internal TimeSpan RebuildAfter { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>How many replicas one node may be receiving at a time (<c>failover.replication.concurrent-moves</c>).</summary>
    internal int ConcurrentMoves { get; init; } = 4;

    /// <summary>How long a change of the voters may stand half done before it is brought to its end here.</summary>
    /// <value>Default 1 s. The node that began it needs some milliseconds.</value>
    public TimeSpan SettleVotersAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A primary that fails sooner than this after the automatic failover that made it has failed at once: the next
    /// failover keeps this long away from the last, and twice as long each time it happens again (<c>failover.monitor.back-off.min</c>).
    /// </summary>
    /// <value>Default 300 ms. A node that fails later was not failed by its promotion.</value>
    public TimeSpan BackOffMin { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// How long the role stays at least where an automatic failover has put it, although the application's health check fails
    /// there as well; twice as long each time it happens again (<c>failover.monitor.back-off.health</c>).
    /// </summary>
    /// <value>Default 10 s. Not above <see cref="BackOffMax"/>.</value>
    public TimeSpan HealthBackOff { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The longest time that a failover may be kept waiting so (<c>failover.monitor.back-off.max</c>).</summary>
    /// <value>Default 60 s. Not below <see cref="BackOffMin"/>.</value>
    public TimeSpan BackOffMax { get; init; } = TimeSpan.FromSeconds(60);
}

internal enum PolicyRole
{
    /// <summary>The Monitor: founds the formation and decides every failover.</summary>
    Monitor,

    /// <summary>A data node: while no Monitor is seen, it may promote itself, or hand over its own slow or unhealthy primaries.</summary>
    StandIn,

    /// <summary>Carries out what an operator asks for, and nothing by itself.</summary>
    Operator,
}
