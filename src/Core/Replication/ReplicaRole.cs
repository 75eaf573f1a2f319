namespace Failover.Core.Replication;

internal enum ReplicaRole
{
    /// <summary>Has not read the formation's state from a majority yet.</summary>
    Starting,

    /// <summary>The view names it as primary, but it has restarted or stepped down since. It must be promoted again before it serves.</summary>
    Candidate,

    /// <summary>Catching up with the primary.</summary>
    Joining,

    /// <summary>In sync: holds everything that was acknowledged.</summary>
    Standby,

    /// <summary>Primary of a new epoch whose barrier is not committed yet: acknowledges nothing.</summary>
    Promoting,

    /// <summary>Serves reads and writes.</summary>
    Primary,

    /// <summary>Primary that admits no more requests, because its epoch is about to end.</summary>
    Draining,

    /// <summary>Its storage failed. It is inactive until it is restarted.</summary>
    Failed,
}
