namespace Failover.Core.Store;

/// <summary>The classes of Redis' keyspace notifications, and their two kinds of channel. The numbers are part of format 6.</summary>
[Flags]
internal enum KeyEvents
{
    None = 0,
    Generic = 1,
    String = 2,
    List = 4,
    Set = 8,
    Hash = 16,
    SortedSet = 32,
    Expired = 64,
    Evicted = 128,
    Stream = 256,
    Module = 512,
    New = 1024,
    OnKeyChannel = 2048,
    OnEventChannel = 4096,
}

/// <summary>The settings that clients change with <c>CONFIG SET</c>. They are replicated with the data.</summary>
/// <param name="SlowMicroseconds">The threshold of the slow log; negative disables it.</param>
internal sealed record StoreSettings(KeyEvents Events, long SlowMicroseconds, long SlowLogLength)
{
    public static readonly StoreSettings Default = new(KeyEvents.None, 10_000, 128);

    public static StoreSettings Decode(Bytes encoded)
    {
        var reader = new PackedReader(encoded.Memory);
        return new((KeyEvents)reader.ReadNumber(), reader.ReadNumber(), reader.ReadNumber());
    }

    public Bytes Encode()
    {
        var buffer = new PackedBuffer();
        buffer.Write((long)Events);
        buffer.Write(SlowMicroseconds);
        buffer.Write(SlowLogLength);
        return buffer.Take();
    }

    public bool Notifies(KeyEvents kind) =>
        (Events & kind) != 0 && (Events & (KeyEvents.OnKeyChannel | KeyEvents.OnEventChannel)) != 0;
}
