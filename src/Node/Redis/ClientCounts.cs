namespace Failover.Node.Redis;

/// <summary>Counts this node's clients and their requests. Any thread may call it.</summary>
/// <remarks>Each client counts its own requests, so a request takes no lock.</remarks>
internal sealed class ClientCounts
{
    private readonly Lock _gate = new();
    private readonly HashSet<RedisClient> _connected = [];
    private long _connections;
    private long _requestsOfFormer;

    public void Enter(RedisClient client)
    {
        lock (_gate)
        {
            _connected.Add(client);
            _connections++;
        }
    }

    public void Leave(RedisClient client)
    {
        lock (_gate)
        {
            if (_connected.Remove(client))
                _requestsOfFormer += client.Requests;
        }
    }

    /// <returns>The clients that are there now, and the two sums since the start.</returns>
    public (int Connected, long Connections, long Requests) Read()
    {
        lock (_gate)
            return (_connected.Count, _connections, _requestsOfFormer + _connected.Sum(client => client.Requests));
    }
}
