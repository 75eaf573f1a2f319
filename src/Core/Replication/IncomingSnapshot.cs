using Failover.Core.Store;
using Failover.Core.Store.Pages;

namespace Failover.Core.Replication;

/// <summary>The parts of an <see cref="OutgoingSnapshot"/> that a follower has received so far.</summary>
internal sealed class IncomingSnapshot(Position at, PagePool? pages)
{
    private readonly ReplicatedMap _map = new(pages);
    private readonly List<SessionRecord> _sessions = [];

    public Position At => at;
    public int NextIndex { get; private set; }
    public long Size => _map.Size;

    public void Add(ReplicaMessage.SnapshotPart part)
    {
        _map.Load(part.Entries);
        MapCodec.Load(_map.Entries, part.Chunk.Memory);
        foreach (var session in part.Sessions)
        {
            if (_sessions is [.., var last] && last.Client == session.Client)
                _sessions[^1] = last with { Answers = last.Answers.AddRange(session.Answers) };
            else
                _sessions.Add(session);
        }

        NextIndex++;
    }

    public Snapshot Complete(ImmutableArray<EpochStart> epochs) => new(at, epochs, _map.HandOver(), [.. _sessions]);

    /// <summary>Frees the parts of a transfer that will not complete.</summary>
    public void Discard() => _map.Free();
}
