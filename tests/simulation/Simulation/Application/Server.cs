using Failover.Core.Application;
using Failover.Simulation.Nodes;

namespace Failover.Simulation.Application;

/// <summary>A database server with synchronous replication, and its handler. It keeps running when its node crashes or freezes.</summary>
internal sealed class Server(Machine machine)
{
    public Machine Machine => machine;

    public ServerRole Role { get; set; }

    /// <summary>The numbers of its commits, each unique in the run. Two logs that agree at one index agree on all before it.</summary>
    public List<long> Log { get; } = [];

    /// <summary>Orders the promotions of all servers.</summary>
    public TimeSpan PromotedAt { get; private set; }

    /// <summary>How much of its log it has acknowledged, or had before its promotion.</summary>
    public int Acknowledged { get; set; }

    public ImmutableArray<NodeId> Sync { get; private set; } = [];

    public Server? Upstream { get; private set; }

    public TimeSpan ReplicationFailsUntil { get; set; }

    public TimeSpan PromotionFailsUntil { get; set; }

    public bool IsPrefixOf(Server other) =>
        Log.Count <= other.Log.Count && (Log is [] || other.Log[Log.Count - 1] == Log[^1]);

    /// <param name="primary">The server on the node that the handler is told to follow.</param>
    /// <returns>Null on success.</returns>
    public string? Execute(ApplicationStep.Call call, Server? primary, TimeSpan now)
    {
        if (call.Action == HandlerAction.Observe)
            return null;
        if (call.Role == ApplicationRole.Standby)
        {
            if (Role == ServerRole.Primary)
                Role = ServerRole.Stopped;
            if (call.Action != HandlerAction.Demote && primary is { Role: ServerRole.Primary })
                Follow(primary);
            return null;
        }

        Sync = call.Sync;
        if (Role == ServerRole.Primary || call.Action == HandlerAction.Sync)
            return null;
        (Role, Upstream) = (ServerRole.Standby, null);
        if (now < PromotionFailsUntil)
            return "the server is still recovering";
        (Role, PromotedAt, Acknowledged) = (ServerRole.Primary, now, Log.Count);
        return null;
    }

    /// <summary>Discards what the primary lacks, as a rewind does.</summary>
    private void Follow(Server primary)
    {
        while (!IsPrefixOf(primary))
            Log.RemoveAt(Log.Count - 1);
        (Role, Upstream) = (ServerRole.Standby, primary);
    }
}
