using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>While some replica cannot read executed entries, the log holds commands, and each replica executes them.</summary>
public sealed partial class Replica
{
    private readonly EntryWriter _writer = new();

    private void AppendCommands(Instant now, ICollection<ReplicaEffect> effects)
    {
        var expires = MustExpire(now);
        var parcel = ArrivedParcel();
        if (_unflushed.Count == 0 && parcel is null && !expires)
            return;

        var entries = ImmutableArray.CreateBuilder<LogEntry>(_unflushed.Count);
        while (_unflushed.TryDequeue(out var write))
        {
            entries.Add(Append(write.Command, write.Session));
            _inLog.Enqueue((_log.Last.Sequence, write.Token, null));
        }

        if (parcel is not null)
        {
            entries.Add(parcel.PlaceAt(new Position(Epoch, _log.Last.Sequence + 1)));
            Append(entries[^1]);
            _inLog.Enqueue((_log.Last.Sequence, parcel.Write.Token, null));
        }

        // After the writes, so that a key which one of them renews stays.
        if (expires)
            entries.AddRange(_map.Expire().Take(_options.BatchEntries).Select(delete => Append(delete, null)));
        Store(entries.DrainToImmutable(), effects);
        SendToAll(now, effects);
    }

    private LogEntry Append(Command command, SessionStamp? session)
    {
        var entry = _writer.Write(new Position(Epoch, _log.Last.Sequence + 1), command, session);
        Append(entry);
        return entry;
    }
}
