using Failover.Node.Sites;

namespace Failover.Node.Hosting;

internal sealed partial class NodeHost
{
    public NodeActors Actors => _actors ?? throw new InvalidOperationException("The node has not started yet.");
}

internal sealed partial class NodeActors
{
    public TailFiles Tails => _tails;
}
