namespace Failover.Node.Api;

/// <summary>The operations that an operator may ask for.</summary>
internal closed record Operation
{
    /// <summary>The operator's name and address, for the history.</summary>
    public string? By { get; init; }

    public sealed record Switchover(PartitionId? Partition, NodeId? To) : Operation;

    public sealed record ForceFailover(PartitionId? Partition, bool AcceptDataLoss) : Operation;

    /// <summary>Creates a new formation although some of its voters are missing.</summary>
    public sealed record Bootstrap : Operation;

    public sealed record SetMaintenance(NodeId Node, bool Enabled) : Operation;

    public sealed record SetPaused(bool Paused) : Operation;

    /// <summary>Replaces the data of a node's application with a copy from the primary.</summary>
    public sealed record Reinit(NodeId Node) : Operation;

    /// <summary>Spreads the partitions' primaries evenly, by as few switchovers as that takes.</summary>
    public sealed record Rebalance : Operation;

    /// <summary>Raises the protocol level, which enables features that older releases cannot read.</summary>
    public sealed record Upgrade : Operation;

    /// <summary>Raises epochs and versions above those of every earlier formation.</summary>
    /// <param name="HighestVersion">The highest version in the backup. Used to detect a clock that is behind.</param>
    public sealed record Restore(long HighestVersion) : Operation;

    /// <summary>Notes that a backup has been stored.</summary>
    public sealed record RecordBackup : Operation;

    /// <summary>Adds a node, removes one, or both.</summary>
    public sealed record ChangeMembers(NodeId? Add, NodeId? Remove, bool AllowFewVoters) : Operation;

    /// <summary>Rebuilds the formation from this node, which must be the one named.</summary>
    public sealed record Recover(NodeId Node) : Operation;

    /// <summary>Gives a node a vote, or takes it away.</summary>
    public sealed record SetVoter(NodeId Node, bool Votes) : Operation;
}
