namespace Failover.Core.Membership;

/// <summary>
/// The version of the wire and disk formats. It is incremented by each release that adds something older ones cannot read. A formation
/// uses a level that all its members support.
/// </summary>
internal readonly record struct ProtocolLevel(int Value) : IComparable<ProtocolLevel>
{
    /// <summary>The level of release 0.4.0. Nodes behave the same at every level up to this one.</summary>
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

/// <summary>The protocol levels that a release supports.</summary>
internal readonly record struct ProtocolLevelRange(ProtocolLevel Oldest, ProtocolLevel Newest)
{
    /// <summary>This release's range. It includes level 0, which a peer that knows no formation yet checks for.</summary>
    public static readonly ProtocolLevelRange Own = new(default, ProtocolLevel.Newest);

    public bool Contains(ProtocolLevel level) => level >= Oldest && level <= Newest;
}
