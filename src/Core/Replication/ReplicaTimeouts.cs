namespace Failover.Core.Replication;

/// <summary>A replica's timeouts: the settings, extended by the measured network and disk latency.</summary>
internal sealed class ReplicaTimeouts(ReplicaOptions options)
{
    /// <inheritdoc cref="Voting.SharedNodeStatus.LatencyMargin"/>
    public TimeSpan NetworkMargin { get; set; }

    /// <summary>
    /// The time that a timeout adds for each disk sync, measured on this node and including the sync in flight. A follower that is
    /// about as slow as its primary stays in sync: removing it would not make writes faster.
    /// </summary>
    public TimeSpan SyncMargin { get; set; }

    /// <summary>The same without the sync in flight, so that a disk that hangs does not postpone the report of its own stall.</summary>
    public TimeSpan LastSyncMargin { get; set; }

    /// <summary>After how long a replica that has not replied is asked again.</summary>
    public TimeSpan Reply => options.AskAfter + (NetworkMargin * 2);

    /// <summary>A primary reports a stall if entries are waiting and its commit position does not advance for this long.</summary>
    public TimeSpan Stall => TimeSpan.FromSeconds(1) + (NetworkMargin * 2) + (LastSyncMargin * 2);

    /// <summary>How often an idle follower is probed, so that a stuck one is found before a write needs it.</summary>
    public TimeSpan KeepAlive => options.ReplicaTimeout * 2;

    public TimeSpan Switchover => options.SwitchoverTimeout + (NetworkMargin * 2) + (SyncMargin * 4);

    /// <summary>
    /// How long the primary waits for a follower before it continues without it. One that installs a snapshot delays no write,
    /// and giving it up would restart the transfer, so it gets much longer.
    /// </summary>
    public TimeSpan For(Follower follower) =>
        follower is { Progress: Progress.Installing, Counts: false }
            ? options.ReplicaTimeout * 20
            : options.ReplicaTimeout + ((NetworkMargin + SyncMargin) * 4) + follower.TransferTime;
}
