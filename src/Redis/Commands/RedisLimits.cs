using Failover.Core.Memory;

namespace Failover.Redis.Commands;

/// <summary>The size, memory and time limits of a node's Redis requests.</summary>
internal sealed record RedisLimits(long KeyBytes, long ValueBytes, long BodyBytes, NodeMemory Memory)
{
    public required TimeSpan ScriptTime { get; init; }

    /// <summary>In cluster mode there is only database 0.</summary>
    public bool IsCluster { get; init; }

    public RunningScripts Scripts { get; } = new();

    /// <summary>The table behind all partitions' <see cref="MissingKeyWatches"/>.</summary>
    public Lazy<long[]> WatchSlots { get; } = new(MissingKeyWatches.NewSlots);

    /// <summary>Held by the one worker thread whose uncommitted changes may be large. Other partitions wait for it.</summary>
    public Lock LargeChanges { get; } = new();

    public long ReplyBytes => Math.Min(512L << 20, Memory.Budget[MemoryUse.Clients]);

    /// <summary>For one script. All running scripts together are limited by their share.</summary>
    public long ScriptBytes => Math.Min(256L << 20, Memory.Budget[MemoryUse.Scripts]);

    /// <summary>The clients' share, and what running scripts leave of theirs.</summary>
    public long ClientBytes =>
        Math.Min(
            2L << 30,
            Memory.Budget[MemoryUse.Clients] + Memory.Budget[MemoryUse.Scripts] - Memory.UsedBy(MemoryUse.Scripts)
        );

    /// <summary>A key of one of the databases, as the map names it.</summary>
    public static Bytes KeyIn(int database, Bytes key) =>
        key.Length == 0 ? throw new ErrorReplyException("ERR the key is empty") : Databases.Qualify(database, key);
}
