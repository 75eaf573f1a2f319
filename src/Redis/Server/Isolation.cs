using Failover.Redis.Commands;

namespace Failover.Redis.Server;

/// <summary>Makes clients leave a node that has no majority.</summary>
/// <remarks>
/// A closed connection is the only signal that every client library acts on. So the node closes all connections, and any new one that
/// asks for more than the node's state.
/// </remarks>
internal sealed class Isolation(ClientRegistry clients, ScriptCommands scripts, string node, bool isCluster)
{
    private volatile bool _isActive;

    /// <summary>Any thread may read it.</summary>
    public bool IsActive => _isActive;

    /// <summary>redis-py 4 strips an error's code, and tries the next node only if it finds the code in the rest.</summary>
    public Reply Error =>
        Reply.Error(
            isCluster
                ? $"CLUSTERDOWN {node} cannot reach a majority of the voters, and replies CLUSTERDOWN until it can"
                : $"MASTERDOWN {node} cannot reach a majority of the voters"
        );

    /// <summary>On the event loop. The end of isolation closes connections too, because their clients take this node for a replica.</summary>
    public void Set(bool isActive)
    {
        if (_isActive == isActive)
            return;
        _isActive = isActive;
        // An isolated node cannot hear of a SCRIPT FLUSH.
        scripts.Clear();
        foreach (var connection in clients.All.ToArray())
            connection.Close();
    }

    /// <returns>The connection's last reply; null if the command may be executed.</returns>
    public Reply? Refuse(CommandSpec spec) =>
        !_isActive
            ? null
            : spec.Name switch
            {
                // node-redis refreshes its slot map only if it fails to reconnect.
                "HELLO" when isCluster => Error,
                "AUTH" or "HELLO" or "CLIENT" or "SELECT" or "COMMAND" or "RESET" or "QUIT" => null,
                "INFO" or "ROLE" or "SENTINEL" or "CLUSTER" => null,
                // Clients give up a subscription that gets an error, but repeat one that gets no reply.
                "SUBSCRIBE" or "PSUBSCRIBE" => Reply.Encoded(default),
                _ => Error,
            };
}
