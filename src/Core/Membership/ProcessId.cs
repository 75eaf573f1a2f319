namespace Failover.Core.Membership;

/// <summary>An eight-byte hash of a node's name and incarnation, small enough to send with every message.</summary>
internal readonly record struct ProcessId(ulong Value)
{
    /// <summary>The same on every machine and in every release (FNV-1a).</summary>
    public static ProcessId Of(NodeId node, Incarnation incarnation)
    {
        const ulong prime = 1099511628211;
        var hash = 14695981039346656037;
        foreach (var letter in node.Value)
            hash = (hash ^ letter) * prime;
        for (var rest = (ulong)incarnation.Value; rest != 0; rest >>= 8)
            hash = (hash ^ (rest & 0xFF)) * prime;
        return new ProcessId(hash);
    }
}

/// <summary>The sender that a message declares.</summary>
/// <param name="Formation">Null if the sender knew no formation.</param>
internal readonly record struct Sender(ProcessId Process, FormationId? Formation);
