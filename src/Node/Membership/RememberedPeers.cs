using System.Text;
using Failover.Core.Consensus;
using Failover.Messages;

namespace Failover.Node.Membership;

/// <summary>Stores the addresses of known peers on disk, so that a restart does not depend on the configured seeds.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class RememberedPeers
{
    private const string Removed = "removed";

    private readonly DurableFile _file;
    private readonly SortedDictionary<NodeId, (string Address, bool IsRemoved)> _peers = [];
    private string? _saved;

    public RememberedPeers(DurableFile file)
    {
        _file = file;
        try
        {
            _saved = _file.Load() is { } content ? Encoding.UTF8.GetString(content) : null;
        }
        catch (CorruptFileException)
        {
            // The seeds remain, and so do the peers that remember this node. The file is written again.
        }

        foreach (var line in _saved?.Split('\n') ?? [])
        {
            if (line.Split(' ') is [var node, var address, .. var rest])
                _peers[new NodeId(node)] = (address, rest is [Removed]);
        }
    }

    /// <summary>The node has been part of a formation whose members all remember each other.</summary>
    public bool Exist => _saved is not null;

    /// <summary>The configured seeds, without those of removed nodes, and all other known peers.</summary>
    /// <param name="protocol">This node's protocol, which changes when the formation is restarted with TLS.</param>
    public string[] Seeds(IEnumerable<string> configured, string protocol) =>
        [.. configured.Except(AddressesOf(removed: true, protocol)).Union(AddressesOf(removed: false, protocol))];

    /// <exception cref="StorageException">The write failed.</exception>
    public void Update(IEnumerable<NodeInfo> met, FormationState state)
    {
        foreach (var node in met)
            _peers[node.Node] = (node.Address, false);
        foreach (var (node, peer) in _peers.ToArray())
            _peers[node] = (peer.Address, state.StageOf(node) == MemberStage.Removed);

        var text = string.Concat(
            _peers.Select(p => $"{p.Key} {p.Value.Address}{(p.Value.IsRemoved ? $" {Removed}" : "")}\n")
        );
        if (text == _saved)
            return;
        _saved = text;
        _file.Save(Encoding.UTF8.GetBytes(text));
    }

    private IEnumerable<string> AddressesOf(bool removed, string protocol) =>
        _peers
            .Values.Where(p => p.IsRemoved == removed)
            .Select(p => Akka.Actor.Address.Parse(p.Address).WithProtocol(protocol).ToString());
}
