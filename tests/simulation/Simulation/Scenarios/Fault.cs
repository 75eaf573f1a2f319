namespace Failover.Simulation.Scenarios;

internal enum FaultKind
{
    /// <summary>The process dies; its host answers.</summary>
    Crash,

    /// <summary>The process dies and comes back without its replicas' data.</summary>
    CrashAndWipe,
    CrashAll,

    /// <summary>Nothing is handled for a while, then everything at once.</summary>
    Pause,

    /// <summary>A replica's own thread stands still while its node's heartbeats go on.</summary>
    Hang,

    /// <summary>One node reaches nobody and is reached by nobody.</summary>
    CutOff,

    /// <summary>One node can send, but hears nothing; or the other way round.</summary>
    CutOneWay,

    /// <summary>Two nodes cannot reach each other.</summary>
    CutPair,

    /// <summary>The disk stops writing until the process is started again.</summary>
    DiskFails,
    SlowDisk,

    /// <summary>For a while many more messages are lost.</summary>
    Storm,
    MonitorAbsent,
    MonitorDoubled,
    MonitorMoves,
    Switchover,
    ForcedFailover,
    ForcedFailoverWithLoss,
    PauseFormation,
    Maintenance,
    RemoveVoter,
    AddVoter,

    /// <summary>
    /// A firewall resets what the others send to a node, and refuses their connections as if no process were there. The
    /// node itself sees none of it, and clients still reach it.
    /// </summary>
    Resets,

    /// <summary>Links come and go, each by itself: a partition heals in the middle of a round and another begins.</summary>
    Flapping,

    /// <summary>Several changes of the voters, each as soon as the one before is done, or left half done.</summary>
    ChainOfVoters,

    /// <summary>Two operators at two nodes take different voters out at the same time, each the other's node if they can.</summary>
    RivalOperators,

    /// <summary>The voters that grant a primary its lease are taken out while it hears of nothing, and it is deposed at once.</summary>
    ReplaceVotersOfPrimary,

    /// <summary>The process dies and comes back with an empty directory: neither its replicas' data nor its votes.</summary>
    WipeVoter,

    /// <summary>One node is down while all others lose their directories.</summary>
    WipeMajority,

    /// <summary>The primary is cut off, the other nodes restart, and an operator forces a failover.</summary>
    VotersRestart,

    /// <summary>A power failure takes synced entries from the end of the bad disk's log.</summary>
    LostTail,

    /// <summary>A power failure leaves a wrong bit on the bad disk.</summary>
    FlippedBit,

    /// <summary>The bad disk's directory is copied, and later replaced by the copy.</summary>
    OlderCopy,

    /// <summary>The bad disk loses entries while a switchover to it waits for the register.</summary>
    DamagedSuccessor,

    /// <summary>The application on the node fails its health check; the node itself is well.</summary>
    Ailment,

    /// <summary>An import raises the epochs.</summary>
    Restore,

    /// <summary>The unreliable wall clock is set.</summary>
    WallClockJumps,
    AddNode,
    RemoveNode,
    ReplaceNode,

    /// <summary>An operator removes a node, and adds it again a little later.</summary>
    RemoveAndAdd,

    /// <summary>All data nodes are restarted with another number of copies.</summary>
    ChangeCopies,
    ZoneOutage,

    /// <summary>All nodes but one die, and an operator rebuilds the formation from that one.</summary>
    Recover,

    /// <summary>The same, after the survivor has been cut off and has missed some changes of primary.</summary>
    RecoverStale,

    /// <summary>A primary acknowledges alone and dies. An operator accepts the loss, and its copy is rebuilt before it returns.</summary>
    StrandedCopy,

    /// <summary>A node is removed while the standbys that are to replace it fall out of sync.</summary>
    RemoveAmidCrashes,

    /// <summary>The primary's messages are held back, and arrive just after its successor has been promoted.</summary>
    DelayedMessages,

    /// <summary>The primary is cut off while it runs a slow script, and is later promoted again.</summary>
    DeposedDuringScript,

    /// <summary>The primary crashes after the first batch that it acknowledges alone, and an operator accepts the loss.</summary>
    LoneAcknowledgement,

    /// <summary>The bad disk loses entries between the decision to promote its replica and the commit.</summary>
    DamagedDuringFailover,

    /// <summary>The bad disk's node is the only one in sync, and loses entries while a standby is being added.</summary>
    DamagedDuringRejoin,

    /// <summary>A standby crashes between the decision to drop the replica that it replaces and the commit.</summary>
    CrashDuringMove,

    /// <summary>Every sync of one disk takes much longer than those of the others.</summary>
    DegradedDisk,

    /// <summary>The process is paused most of the time.</summary>
    Throttled,

    /// <summary>All other nodes are down, or only the monitors, so that writes commit but the lease may lapse.</summary>
    Outage,

    /// <summary>A node's data connections to all others stall, while heartbeats pass.</summary>
    CutData,

    /// <summary>The same between two nodes.</summary>
    CutDataPair,

    /// <summary>Everything that a node sends is delayed.</summary>
    CongestedUplink,
}

/// <summary>The target of a fault is chosen when it happens: aiming at the primary of that moment finds more than aiming at a name.</summary>
internal enum Aim
{
    Node,
    Primary,
    Standby,
    Monitor,
}

/// <param name="Index">Which node, or the primary or standby of which partition.</param>
/// <param name="For">How long it lasts.</param>
internal sealed record Fault(TimeSpan At, FaultKind Kind, Aim Aim, int Index, TimeSpan For)
{
    public override string ToString() =>
        $"at {At.TotalMilliseconds:0} ms: {Kind} of {Aim} {Index} for {For.TotalMilliseconds:0} ms";
}
