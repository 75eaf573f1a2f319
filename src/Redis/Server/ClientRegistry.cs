using Failover.Core.Memory;
using Failover.Redis.Commands;

namespace Failover.Redis.Server;

/// <summary>This node's connections, and the memory that they hold together. The event loop writes; any thread reads the counters.</summary>
internal sealed class ClientRegistry(RedisLimits limits)
{
    private readonly HashSet<RedisConnection> _connections = [];

    /// <summary>Event loop only.</summary>
    public IEnumerable<RedisConnection> All => _connections;

    public int Connected => _connections.Count;
    public long Accepted { get; private set; }
    public long Evicted { get; private set; }
    public long Requests { get; set; }
    public long Held
    {
        get;
        set
        {
            if (value != field)
                limits.Memory.Add(MemoryUse.Clients, value - field);
            field = value;
        }
    }

    public void Add(RedisConnection connection)
    {
        _connections.Add(connection);
        Accepted++;
    }

    /// <summary>Disconnects those whose token was revoked. A subscriber would otherwise go on receiving messages.</summary>
    public void DismissRevoked()
    {
        foreach (
            var connection in All.Where(c => c.Client is { Credential: not null, IsAuthenticated: false }).ToArray()
        )
            connection.Dismiss("NOAUTH the token was revoked");
    }

    public void Remove(RedisConnection connection)
    {
        if (_connections.Remove(connection))
            Held -= connection.Held;
    }

    /// <summary>Over the limit, the client that holds the most must leave, as with Redis' <c>maxmemory-clients</c>.</summary>
    public void Enforce()
    {
        // HTTP requests draw on the same share.
        var maxBytes = limits.ClientBytes - (limits.Memory.UsedBy(MemoryUse.Clients) - Held);
        while (Held > maxBytes && _connections.MaxBy(connection => connection.Held) is { } largest)
        {
            Evicted++;
            largest.Evict(
                $"ERR client buffers exceed {maxBytes >> 20} MiB on this node, and this client holds the most: read replies sooner. Later requests were not executed"
            );
        }
    }
}
