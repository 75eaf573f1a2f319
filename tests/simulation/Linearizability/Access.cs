namespace Failover.Linearizability;

/// <summary>One part of an atomic operation. A null value stands for an absent key.</summary>
public abstract record Access(string Key)
{
    /// <summary>The key held this value. In an operation without a reply, this is a condition of its writes.</summary>
    public sealed record Found(string Key, string? Value) : Access(Key);

    /// <summary>The key held anything but this value.</summary>
    public sealed record FoundOther(string Key, string? Value) : Access(Key);

    /// <param name="ExpiresFrom">The value must not expire before this instant.</param>
    /// <param name="ExpiresBy">An operation that is invoked after this instant must not see the value.</param>
    public sealed record Write(
        string Key,
        string? Value,
        long ExpiresFrom = long.MaxValue,
        long ExpiresBy = long.MaxValue
    ) : Access(Key);

    /// <summary>Adds one to a counter that starts at zero and has no TTL.</summary>
    public sealed record Increment(string Key) : Access(Key);
}
