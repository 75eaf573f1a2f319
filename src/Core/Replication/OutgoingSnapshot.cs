using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>A snapshot that is being sent to a follower. Each part is encoded when the previous one has been acknowledged.</summary>
internal sealed class OutgoingSnapshot
{
    /// <summary>The maximum encoded size of a session or a result, excluding its variable-length bytes.</summary>
    private const int RecordBytes = 48;

    private readonly Epoch _epoch;
    private readonly Snapshot _snapshot;
    private readonly int _partBytes;
    private readonly IEnumerator<ReadOnlyMemory<byte>> _chunks;
    private (int Session, int Answer) _next;

    public OutgoingSnapshot(Epoch epoch, Snapshot snapshot, ReplicaOptions options)
    {
        (_epoch, _snapshot, _partBytes) = (epoch, snapshot, options.BatchBytes);
        _chunks = MapCodec.Encode(snapshot.Entries, _partBytes).GetEnumerator();
        Current = Encode(0);
    }

    public Position At => _snapshot.At;

    /// <summary>The memory that it may keep alive.</summary>
    public long Size => _snapshot.Entries.Size;

    /// <summary>The part in flight. It is sent again if its acknowledgement is lost.</summary>
    public ReplicaMessage.SnapshotPart Current { get; private set; }

    public long CurrentBytes { get; private set; }

    /// <returns>False if the snapshot has lost its pin.</returns>
    public bool TryAdvance()
    {
        try
        {
            Current = Encode(Current.Index + 1);
            return true;
        }
        catch (Exception) when (_snapshot.Entries.IsRevoked)
        {
            return false;
        }
    }

    /// <summary>Frees the pages that it keeps. No further part of the map can be encoded.</summary>
    public void Unpin() => _snapshot.Entries.Revoke();

    private ReplicaMessage.SnapshotPart Encode(int index)
    {
        var hasMore = _chunks.MoveNext();
        var chunk = hasMore ? new Bytes(_chunks.Current.ToArray()) : default;
        CurrentBytes = chunk.Length;
        var sessions = hasMore ? [] : NextSessions();
        var isFinal = !hasMore && _next.Session == _snapshot.Sessions.Length;
        return new ReplicaMessage.SnapshotPart(_epoch, At, index, isFinal, [], _snapshot.Epochs, sessions)
        {
            Chunk = chunk,
        };
    }

    /// <summary>A session that does not fit continues in the next part, as another record with the same client.</summary>
    private ImmutableArray<SessionRecord> NextSessions()
    {
        var (records, bytes) = (ImmutableArray.CreateBuilder<SessionRecord>(), 0L);
        while (_next.Session < _snapshot.Sessions.Length && bytes < _partBytes)
        {
            var (session, end) = (_snapshot.Sessions[_next.Session], _next.Answer);
            for (; end < session.Answers.Length && bytes < _partBytes; end++)
                bytes += RecordBytes + ResultCodec.MaxSize(session.Answers[end].Result);
            bytes += RecordBytes + session.Client.Length;
            records.Add(session with { Answers = session.Answers[_next.Answer..end] });
            _next = end == session.Answers.Length ? (_next.Session + 1, 0) : (_next.Session, end);
        }

        CurrentBytes += bytes;
        return records.DrainToImmutable();
    }
}
