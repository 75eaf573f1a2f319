namespace Failover.Node.Feed;

internal closed record FeedEvent
{
    /// <summary>Resumes the watch after this event. Null for notices and inside the listing of a prefix.</summary>
    public string? Id { get; init; }

    /// <summary>On the way from a replica to the <see cref="Watcher"/>: the bookmarks that this event advances.</summary>
    public Mark[] Marks { get; init; } = [];

    /// <summary>If it came from another node, its bytes are valid only until the next event is requested.</summary>
    /// <param name="Value">Null if the key does not exist.</param>
    public sealed record Change(Bytes Key, Value? Value, long Version = 0, bool Expired = false) : FeedEvent;

    /// <summary>The listing of a prefix has ended.</summary>
    public sealed record Complete : FeedEvent;

    /// <summary>Changes were missed, or delivered changes were lost.</summary>
    public sealed record Gap(string Reason, string Detail) : FeedEvent
    {
        public static readonly Gap Compacted = new(
            "compacted",
            "no reachable replica has the changes after that position"
        );
        public static readonly Gap Diverged = new(
            "diverged",
            "the position was lost in a forced failover or a site takeover"
        );
        public static readonly Gap Foreign = new("foreign", "the position belongs to another formation, key or prefix");
    }

    /// <summary>Ends the events of one node's replicas. The <see cref="Watcher"/> continues elsewhere, and does not pass it on.</summary>
    /// <param name="Partitions">Those that the node cannot serve. None: a replica has stopped or installed a snapshot.</param>
    /// <param name="Cause">Null if another attempt may succeed.</param>
    public sealed record Interrupted(int[] Partitions, Gap? Cause = null) : FeedEvent;

    /// <summary>This node may be missing changes. They follow if it recovers.</summary>
    public sealed record Unavailable(string Detail) : FeedEvent;

    public sealed record Available : FeedEvent;

    /// <summary>A heartbeat, which also keeps an idle watcher's position within the history.</summary>
    public sealed record Progress : FeedEvent;
}
