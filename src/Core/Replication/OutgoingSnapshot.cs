using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>A snapshot that is being sent to a follower. Each part is encoded when the previous one has been acknowledged.</summary>
internal sealed class OutgoingSnapshot
{
    /// <summary>The maximum encoded size of a session or an answer, without its text.</summary>
    private const int RecordBytes = 48;

    private readonly Epoch _epoch;
    private readonly Snapshot _snapshot;
    private readonly int _partBytes;
    private readonly bool _splitsSessions;
    private readonly ImmutableArray<SessionRecord> _sessions;
    private readonly IEnumerator<KeyValuePair<Bytes, StoredValue>> _entries;
    private readonly IEnumerator<ReadOnlyMemory<byte>>? _chunks;
    private (int Session, int Answer) _next;

    /// <param name="splitsSessions">False for a release that reads sessions only from the last part.</param>
    public OutgoingSnapshot(Epoch epoch, Snapshot snapshot, ReplicaOptions options, bool splitsSessions)
    {
        (_epoch, _snapshot, _partBytes, _splitsSessions) = (epoch, snapshot, options.BatchBytes, splitsSessions);
        _sessions = splitsSessions
            ? snapshot.Sessions
            : ForgottenSessions.Expand(snapshot.Sessions, options.SessionCapacity);
        _entries = snapshot.Entries.GetEnumerator();
        _chunks = snapshot.Entries.Time > 0 ? MapCodec.Encode(snapshot.Entries, _partBytes).GetEnumerator() : null;
        Current = Encode(0);
    }

    public Position At => _snapshot.At;

    /// <summary>The memory that it may keep alive.</summary>
    public long Size => _snapshot.Entries.Size;

    /// <summary>The part in flight. It is sent again if its acknowledgement is lost.</summary>
    public ReplicaMessage.SnapshotPart Current { get; private set; }

    public long CurrentBytes { get; private set; }

    public void Advance() => Current = Encode(Current.Index + 1);

    private ReplicaMessage.SnapshotPart Encode(int index)
    {
        var hasMore = true;
        var entries = ImmutableArray.CreateBuilder<KeyValuePair<Bytes, StoredValue>>();
        var chunk =
            _chunks is not null && (hasMore = _chunks.MoveNext()) ? new Bytes(_chunks.Current.ToArray()) : default;
        CurrentBytes = chunk.Length;
        while (_chunks is null && CurrentBytes < _partBytes && (hasMore = _entries.MoveNext()))
        {
            entries.Add(_entries.Current);
            CurrentBytes += _entries.Current.Key.Length + _entries.Current.Value.Json.Length + 16;
        }

        var sessions = hasMore ? [] : NextSessions();
        var isFinal = !hasMore && _next.Session == _sessions.Length;
        return new ReplicaMessage.SnapshotPart(
            _epoch,
            At,
            index,
            isFinal,
            entries.ToImmutable(),
            isFinal ? _snapshot.Epochs : [],
            sessions
        )
        {
            Chunk = chunk,
        };
    }

    /// <summary>A session that does not fit continues in the next part, as another record with the same client.</summary>
    private ImmutableArray<SessionRecord> NextSessions()
    {
        var (records, bytes) = (ImmutableArray.CreateBuilder<SessionRecord>(), 0L);
        var limit = _splitsSessions ? _partBytes : long.MaxValue;
        while (_next.Session < _sessions.Length && bytes < limit)
        {
            var (session, end) = (_sessions[_next.Session], _next.Answer);
            for (; end < session.Answers.Length && bytes < limit; end++)
                bytes += RecordBytes + ResultCodec.MaxSize(session.Answers[end].Result);
            bytes += RecordBytes + session.Client.Length;
            records.Add(session with { Answers = session.Answers[_next.Answer..end] });
            _next = end == session.Answers.Length ? (_next.Session + 1, 0) : (_next.Session, end);
        }

        CurrentBytes += bytes;
        return records.DrainToImmutable();
    }
}
