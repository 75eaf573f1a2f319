using Failover.Node;

namespace Failover.Client;

/// <summary>The kinds of event in <see cref="FailoverClient.WatchChangesAsync"/>.</summary>
public enum MapChangeKind
{
    /// <summary>The key was written, or is part of a listing.</summary>
    Written,
    Deleted,
    Expired,

    /// <summary>Changes may have been missed. A new listing follows, which replaces everything received so far.</summary>
    Gap,

    /// <summary>The listing has ended. Keys that it did not include do not exist.</summary>
    Complete,

    /// <summary>No reachable node is up to date. The watch keeps retrying, and any later event means that it has recovered.</summary>
    Unavailable,

    /// <summary>No watched key has changed up to <see cref="MapChange{T}.Position"/>.</summary>
    Progress,
}

/// <summary>A change to a key, or a notice about the watch itself.</summary>
public sealed class MapChange<T>
{
    public MapChangeKind Kind { get; init; }

    /// <summary>Null for a notice.</summary>
    public string? Key { get; init; }

    /// <summary>Set only for <see cref="MapChangeKind.Written"/>.</summary>
    public MapEntry<T>? Entry { get; init; }

    /// <summary>Resumes a watch of the same prefix after this event. Null during a listing.</summary>
    public string? Position { get; init; }
}
