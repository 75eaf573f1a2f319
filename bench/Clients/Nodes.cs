using Failover.Formation;

namespace Failover.Bench.Clients;

internal enum Fault
{
    Kill,
    Freeze,

    /// <summary>The node loses all packets to and from its peers. Clients still reach it.</summary>
    Cut,
}

/// <summary>Three data nodes with default settings, each in a network of its own.</summary>
internal sealed class Nodes : IAsyncDisposable
{
    private const int RedisPort = 6380;

    private readonly HostNetwork _network = new("failover-c", "10.79.56", EmbeddedNodes.Count);
    private readonly EmbeddedNodes _nodes;
    private readonly Fault _fault;
    private int[] _order = [];

    public Nodes(Fault fault, bool isCluster)
    {
        _fault = fault;
        // Only links that pass through this process can be cut.
        _nodes = new(_network, roundTrip: fault == Fault.Cut ? TimeSpan.Zero : null);
        foreach (var node in EmbeddedNodes.All)
            _nodes.Add(
                [.. NodeProcess.NodeProgram, "--config", "node.conf"],
                EmbeddedNodes.All,
                $$"""failover.redis { host = "{{_nodes.Host(node)}}", port = {{RedisPort}}, cluster = {{(isCluster ? "on" : "off")}} }"""
            );
    }

    /// <summary>The primary is first, which is the worst case for a client that tries them in order.</summary>
    public string[] Redis => [.. _order.Select(node => $"{_nodes.Host(node)}:{RedisPort}")];

    /// <inheritdoc cref="Redis"/>
    public string[] Http => [.. _order.Select(_nodes.Http)];

    /// <summary>Waits until every node reports all three as in sync.</summary>
    public async Task Settled(TimeSpan timeout, CancellationToken stop)
    {
        var primary = (await _nodes.UntilInSync(timeout).WaitAsync(stop)).Primary();
        _order = [.. EmbeddedNodes.All.OrderBy(node => $"n{node}" != primary)];
    }

    public void FailPrimary()
    {
        if (_fault == Fault.Kill)
            _nodes[_order[0]].Kill();
        else if (_fault == Fault.Freeze)
            _nodes[_order[0]].Freeze();
        else
            _network.CutFromPeers(_order[0]);
    }

    public ValueTask DisposeAsync() => _nodes.DisposeAsync();
}
