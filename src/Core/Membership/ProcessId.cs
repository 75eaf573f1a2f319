namespace Failover.Core.Membership;

/// <summary>One run of one node, in eight bytes: a message can afford to say who sent it.</summary>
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

/// <summary>The sender of a message, as the message itself names it.</summary>
/// <param name="Formation">Null: the sender had not heard of one.</param>
internal readonly record struct Sender(ProcessId Process, FormationId? Formation);
