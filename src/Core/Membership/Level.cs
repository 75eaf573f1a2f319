namespace Failover.Core.Membership;

/// <summary>
/// What nodes may say to each other and write to their disks. It grows by one with each release that adds something an
/// older one cannot read; the formation keeps the level that all its members know.
/// </summary>
public readonly record struct Level(int Value) : IComparable<Level>
{
    /// <summary>Nodes that announce no level: they name neither formation nor process in their messages.</summary>
    public static readonly Level Unnamed;

    /// <summary>Each message says which process sent it, and of which formation.</summary>
    public static readonly Level Named = new(1);

    /// <summary>The register records each node's time limits, and the promotions that may have lost entries.</summary>
    public static readonly Level Measured = new(2);

    /// <summary>Primaries execute commands, and log their effects with the replicated clock.</summary>
    public static readonly Level Executed = new(3);

    /// <summary>A successor is chosen while the lease of an exited primary runs out, and waits for that before it serves.</summary>
    internal static readonly Level Overlapped = new(4);

    /// <summary>Messages, register fields and log entries that release 0.4.0 cannot read.</summary>
    internal static readonly Level SafeDefaults = new(5);

    public static readonly Level Newest = SafeDefaults;

    public int CompareTo(Level other) => Value.CompareTo(other.Value);

    public static bool operator <(Level left, Level right) => left.Value < right.Value;

    public static bool operator >(Level left, Level right) => left.Value > right.Value;

    public static bool operator <=(Level left, Level right) => left.Value <= right.Value;

    public static bool operator >=(Level left, Level right) => left.Value >= right.Value;

    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}

/// <summary>The levels that a node's program speaks.</summary>
public readonly record struct LevelRange(Level Oldest, Level Newest)
{
    /// <summary>This program's.</summary>
    public static readonly LevelRange Own = new(Level.Unnamed, Level.Newest);

    public bool Contains(Level level) => level >= Oldest && level <= Newest;
}
