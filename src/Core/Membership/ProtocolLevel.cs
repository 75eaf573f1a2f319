namespace Failover.Core.Membership;

/// <summary>
/// What nodes may say to each other and write to their disks. It grows by one with each release that adds something an
/// older one cannot read; the formation keeps the level that all its members know.
/// </summary>
internal readonly record struct ProtocolLevel(int Value) : IComparable<ProtocolLevel>
{
    /// <summary>That of release 0.4.0. Nodes behave the same at every level up to this one.</summary>
    public static readonly ProtocolLevel Minimum = new(4);

    /// <summary>Messages, register fields and log entries that release 0.4.0 cannot read.</summary>
    internal static readonly ProtocolLevel SafeDefaults = new(5);

    public static readonly ProtocolLevel Newest = SafeDefaults;

    public int CompareTo(ProtocolLevel other) => Value.CompareTo(other.Value);

    public static bool operator <(ProtocolLevel left, ProtocolLevel right) => left.Value < right.Value;

    public static bool operator >(ProtocolLevel left, ProtocolLevel right) => left.Value > right.Value;

    public static bool operator <=(ProtocolLevel left, ProtocolLevel right) => left.Value <= right.Value;

    public static bool operator >=(ProtocolLevel left, ProtocolLevel right) => left.Value >= right.Value;

    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}

/// <summary>The levels that a node's program speaks.</summary>
internal readonly record struct ProtocolLevelRange(ProtocolLevel Oldest, ProtocolLevel Newest)
{
    /// <summary>This program's. It includes level 0, because a peer that knows no formation yet compares it with that.</summary>
    public static readonly ProtocolLevelRange Own = new(default, ProtocolLevel.Newest);

    public bool Contains(ProtocolLevel level) => level >= Oldest && level <= Newest;
}
