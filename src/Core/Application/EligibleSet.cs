using System.Globalization;

namespace Failover.Core.Application;

/// <summary>
/// The nodes whose servers have every write that the application has acknowledged. It is stored under <see cref="Key"/> as
/// "EPOCH PRIMARY STANDBY…", which the handler scripts of release 0.4.0 read and write too.
/// </summary>
/// <param name="Epoch">The epoch of the primary that wrote it.</param>
/// <param name="Nodes">That primary first.</param>
/// <param name="Version">The key's version; 0 if the key does not exist.</param>
internal sealed record EligibleSet(Epoch Epoch, ImmutableArray<NodeId> Nodes, long Version)
{
    public const string Key = "application-in-sync";

    /// <summary>There has never been a primary, or an operator has deleted the key. Any server may be promoted.</summary>
    public static readonly EligibleSet Absent = new(Epoch.None, [], 0);

    public bool IsAbsent => Nodes.IsEmpty;

    public IEnumerable<NodeId> Standbys => Nodes.Skip(1);

    /// <returns>Null if the text is malformed.</returns>
    public static EligibleSet? Parse(string text, long version) =>
        text.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var first, .. { Length: > 0 } names]
        && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var epoch)
            ? new(new(epoch), [.. names.Select(name => new NodeId(name))], version)
            : null;

    public bool Allows(NodeId node) => IsAbsent || Nodes.Contains(node);

    public bool IsLedBy(NodeId? primary, Epoch epoch) => !IsAbsent && Nodes[0] == primary && Epoch == epoch;

    public bool Equals(EligibleSet? other) =>
        other is not null && (Epoch, Version) == (other.Epoch, other.Version) && Nodes.SequenceEqual(other.Nodes);

    public override int GetHashCode() => Version.GetHashCode();

    public override string ToString() => $"{Epoch} {string.Join(' ', Nodes)}";
}
