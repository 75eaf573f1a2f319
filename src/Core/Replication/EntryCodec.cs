using System.Diagnostics;
using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>
/// Encodes an entry: the command kind, its parameters, the position, and the optional session. A new kind of entry needs a new format
/// version: see <c>docs/internals/formats.md</c>.
/// </summary>
internal static class EntryCodec
{
    private const byte Barrier = 0;
    private const byte Put = 1;
    private const byte Delete = 2;
    private const byte Update = 3;
    private const byte Transaction = 5;
    private const byte Add = 6;

    /// <summary>Since format 6.</summary>
    private const byte Effects = 8;

    /// <summary>Requests, which travel between nodes but are never logged.</summary>
    private const byte Execute = 128;
    private const byte ListKeys = 129;
    private const byte Import = 140;

    /// <summary>Marker records in the on-disk log. They are not entries.</summary>
    public const byte Truncation = 4;

    /// <inheritdoc cref="Truncation"/>
    public const byte Committed = 7;

    /// <summary>The maximum encoded size of a position and a session, excluding the client's name.</summary>
    internal const int MaxOverhead = 96;

    private const int MaxSpareEntries = 2048;

    [ThreadStatic]
    private static ImmutableArray<LogEntry>.Builder? _spareEntries;

    /// <summary>Reads the first entry and advances <paramref name="rest"/> past it.</summary>
    /// <exception cref="InvalidDataException">An entry is truncated or of an unknown kind.</exception>
    public static LogEntry Take(ref ReadOnlyMemory<byte> rest)
    {
        var reader = new PackedReader(rest);
        SkipCommand(ref reader);
        var position = ReadPosition(ref reader);
        SkipSession(ref reader);
        var record = rest[..reader.At];
        rest = rest[reader.At..];
        return new LogEntry(position, record);
    }

    /// <summary>Reads consecutive entries to the end of the buffer.</summary>
    /// <inheritdoc cref="Take"/>
    public static ImmutableArray<LogEntry> TakeAll(ReadOnlyMemory<byte> records)
    {
        var entries = _spareEntries ?? ImmutableArray.CreateBuilder<LogEntry>();
        _spareEntries = null;
        while (!records.IsEmpty)
            entries.Add(Take(ref records));
        var all = entries.ToImmutable();
        entries.Clear();
        _spareEntries = entries.Capacity <= MaxSpareEntries ? entries : null;
        return all;
    }

    /// <summary>The first key that an executed entry changes; empty for any other entry.</summary>
    internal static Bytes FirstKey(in LogEntry entry)
    {
        var reader = new PackedReader(entry.Record);
        if (reader.ReadByte() != Effects)
            return default;
        reader.ReadNumber();
        return reader.ReadCount() > 0 && (EffectKind)reader.ReadByte() <= EffectKind.Copy ? reader.ReadText() : default;
    }

    /// <summary>Reads an entry that extends a pipeline's reply, without allocating. Most entries of a pipeline do.</summary>
    /// <returns>Null for any other entry.</returns>
    internal static Continuation? ReadContinuation(in LogEntry entry)
    {
        var reader = new PackedReader(entry.Record);
        if (reader.ReadByte() != Effects)
            return null;
        var (time, changes) = (reader.ReadNumber(), reader.ReadText());
        if (reader.ReadByte() != ResultCodec.Reply)
            return null;
        var reply = reader.ReadText();
        reader.ReadNumber();
        return ReadOptional(ref reader) is { } request ? new(time, changes, reply, request) : null;
    }

    /// <summary>Writes the same bytes as for the equivalent <see cref="Command.Effects"/>.</summary>
    internal static void Write(ref PackedWriter writer, Position position, in Continuation continuation)
    {
        writer.Write(Effects);
        writer.Write(continuation.Time);
        writer.Write(continuation.Changes);
        writer.Write(ResultCodec.Reply);
        writer.Write(continuation.Reply);
        writer.Write(0L);
        Write(ref writer, continuation.Request);
        Write(ref writer, position, session: null);
    }

    /// <summary>Whether it needs format 6.</summary>
    internal static bool IsExecuted(in LogEntry entry) => entry.Record.Span[0] == Effects;

    internal static (Command, SessionStamp?) Decode(ReadOnlyMemory<byte> record)
    {
        var reader = new PackedReader(record);
        var command = ReadCommand(ref reader);
        ReadPosition(ref reader);
        return (command, ReadSession(ref reader));
    }

    internal static void Write(ref PackedWriter writer, Position position, Command command, SessionStamp? session)
    {
        Write(ref writer, command);
        Write(ref writer, position, session);
    }

    /// <summary>Writes the fields that follow the command.</summary>
    internal static void Write(ref PackedWriter writer, Position position, SessionStamp? session)
    {
        Write(ref writer, position);
        writer.Write(session is not null);
        if (session is null)
            return;
        writer.Write(session.Client);
        writer.Write(session.Request);
        writer.Write(session.CompletedBelow);
        writer.Write(session.Since is not null);
        if (session.Since is { } since)
            Write(ref writer, since);
    }

    internal static void Write(ref PackedWriter writer, Command command)
    {
        switch (command)
        {
            case Command.Effects executed:
                writer.Write(Effects);
                writer.Write(executed.Time);
                writer.Write(executed.Changes);
                ResultCodec.Write(ref writer, executed.Result);
                writer.Write((long)executed.RequestFingerprint);
                Write(ref writer, executed.Continues);
                break;
            case Command.Execute execute:
                writer.Write(Execute);
                writer.Write(execute.Payload);
                writer.Write(execute.IsReadOnly);
                break;
            case Command.Import import:
                writer.Write(Import);
                writer.Write(import.Items);
                break;
            case Command.ListKeys list:
                writer.Write(ListKeys);
                writer.Write((long)list.Database);
                writer.Write((long)list.Cursor);
                writer.Write((long)list.Count);
                break;
            case Command.Barrier:
                writer.Write(Barrier);
                break;
            case Command.Put put:
                writer.Write(Put);
                writer.Write(put.Key);
                writer.Write(put.Value);
                Write(ref writer, put.IfVersion);
                writer.Write(put.Ttl.Ticks);
                break;
            case Command.Delete delete:
                writer.Write(Delete);
                writer.Write(delete.Key);
                Write(ref writer, delete.IfVersion);
                break;
            case Command.Update update:
                writer.Write(Update);
                writer.Write((long)update.Entries.Length);
                foreach (var (key, value) in update.Entries)
                {
                    writer.Write(key);
                    writer.Write(value);
                }

                break;
            case Command.Add add:
                writer.Write(Add);
                writer.Write(add.Key);
                writer.Write(add.Amount);
                break;
            case Command.Transaction transaction:
                Write(ref writer, transaction);
                break;
            default:
                throw new UnreachableException($"Unhandled command: {command}");
        }
    }

    private static void Write(ref PackedWriter writer, Command.Transaction transaction)
    {
        writer.Write(Transaction);
        writer.Write((long)transaction.Expected.Length);
        foreach (var (key, version) in transaction.Expected)
        {
            writer.Write(key);
            writer.Write(version);
        }

        writer.Write((long)transaction.Changes.Length);
        foreach (var (key, value, ttl) in transaction.Changes)
        {
            writer.Write(key);
            writer.Write(value is not null);
            if (value is { } set)
                writer.Write(set);
            writer.Write(ttl.Ticks);
        }
    }

    private static void Write(ref PackedWriter writer, Position position)
    {
        writer.Write(position.Epoch.Value);
        writer.Write(position.Sequence);
    }

    private static void Write(ref PackedWriter writer, long? number)
    {
        writer.Write(number is not null);
        if (number is { } value)
            writer.Write(value);
    }

    internal static Command ReadCommand(ref PackedReader reader)
    {
        switch (reader.ReadByte())
        {
            case Effects:
                return new Command.Effects(
                    reader.ReadNumber(),
                    reader.ReadText(),
                    ResultCodec.Read(ref reader),
                    (uint)reader.ReadNumber(),
                    ReadOptional(ref reader)
                );
            case Execute:
                return new Command.Execute(reader.ReadText(), reader.ReadFlag());
            case Import:
                return new Command.Import(reader.ReadText());
            case ListKeys:
                return new Command.ListKeys(
                    (int)reader.ReadNumber(),
                    (uint)reader.ReadNumber(),
                    (int)reader.ReadNumber()
                );
            case Barrier:
                return Command.Barrier.Instance;
            case Put:
                return new Command.Put(
                    reader.ReadText(),
                    reader.ReadText(),
                    ReadOptional(ref reader),
                    ReadTime(ref reader)
                );
            case Delete:
                return new Command.Delete(reader.ReadText(), ReadOptional(ref reader));
            case Update:
                var entries = new KeyValuePair<Bytes, Bytes>[reader.ReadCount()];
                for (var i = 0; i < entries.Length; i++)
                    entries[i] = new(reader.ReadText(), reader.ReadText());
                return new Command.Update([.. entries]);
            case Add:
                return new Command.Add(reader.ReadText(), reader.ReadNumber());
            case Transaction:
                var expected = new KeyValuePair<Bytes, long>[reader.ReadCount()];
                for (var i = 0; i < expected.Length; i++)
                    expected[i] = new(reader.ReadText(), reader.ReadNumber());
                var changes = new KeyChange[reader.ReadCount()];
                for (var i = 0; i < changes.Length; i++)
                    changes[i] = new KeyChange(
                        reader.ReadText(),
                        reader.ReadFlag() ? reader.ReadText() : default(Bytes?),
                        ReadTime(ref reader)
                    );
                return new Command.Transaction([.. expected], [.. changes]);
            case var kind:
                throw new InvalidDataException($"unknown record kind ({kind})");
        }
    }

    /// <summary>A replica need not decode a command until it applies the entry.</summary>
    private static void SkipCommand(ref PackedReader reader)
    {
        var start = reader;
        var kind = reader.ReadByte();
        if (kind > Effects)
            throw new InvalidDataException($"unknown record kind ({kind})");
        if (kind != Effects)
        {
            reader = start;
            ReadCommand(ref reader);
            return;
        }

        reader.ReadNumber();
        reader.ReadText();
        ResultCodec.Skip(ref reader);
        reader.ReadNumber();
        ReadOptional(ref reader);
    }

    private static void SkipSession(ref PackedReader reader)
    {
        if (!reader.ReadFlag())
            return;
        reader.ReadText();
        reader.ReadNumber();
        reader.ReadNumber();
        if (reader.ReadFlag())
            ReadPosition(ref reader);
    }

    private static SessionStamp? ReadSession(ref PackedReader reader) =>
        reader.ReadFlag()
            ? new SessionStamp(
                reader.ReadText(),
                reader.ReadNumber(),
                reader.ReadNumber(),
                reader.ReadFlag() ? ReadPosition(ref reader) : null
            )
            : null;

    private static Position ReadPosition(ref PackedReader reader) =>
        new(new Epoch(reader.ReadNumber()), reader.ReadNumber());

    private static long? ReadOptional(ref PackedReader reader) => reader.ReadFlag() ? reader.ReadNumber() : null;

    private static TimeSpan ReadTime(ref PackedReader reader) => new(reader.ReadNumber());
}

/// <summary>The fields of a <see cref="Command.Effects"/> that continues a request.</summary>
internal readonly record struct Continuation(long Time, Bytes Changes, Bytes Reply, long Request);
