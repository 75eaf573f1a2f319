using System.Runtime.InteropServices;
using System.Text;
using Failover.Core.Replication;
using Failover.Core.Store;

namespace Failover.Storage.Legacy;

/// <summary>Decodes format 1 records. The first byte holds the kind and flags for the optional fields.</summary>
internal static class Format1Codec
{
    private const int HasSession = 0x08;
    private const int HasVersion = 0x10;
    private const int HasSince = 0x20;

    /// <returns>The entry; null for a truncation, after which the log ends with <paramref name="truncatedAfter"/>.</returns>
    public static LogEntry? ReadFirstEntry(this BinaryReader reader, out long truncatedAfter)
    {
        const int truncation = 7;
        truncatedAfter = 0;
        int lead = reader.ReadByte();
        if (lead == truncation)
        {
            truncatedAfter = reader.Read7BitEncodedInt64();
            return null;
        }

        var position = reader.ReadPosition();
        var session =
            (lead & HasSession) == 0
                ? null
                : new SessionStamp(
                    reader.ReadFirstString(),
                    reader.Read7BitEncodedInt64(),
                    reader.Read7BitEncodedInt64(),
                    (lead & HasSince) == 0
                        ? null
                        : new Position(
                            new Epoch(position.Epoch.Value - reader.Read7BitEncodedInt64()),
                            position.Sequence - reader.Read7BitEncodedInt64()
                        )
                );
        Command command = (lead & ~(HasSession | HasSince)) switch
        {
            0 => Command.Barrier.Instance,
            1 => new Command.Put(reader.ReadFirstString(), reader.ReadFirstString()),
            1 | HasVersion => new Command.Put(
                reader.ReadFirstString(),
                reader.ReadFirstString(),
                reader.Read7BitEncodedInt64()
            ),
            2 => new Command.Delete(reader.ReadFirstString()),
            2 | HasVersion => new Command.Delete(reader.ReadFirstString(), reader.Read7BitEncodedInt64()),
            3 => new Command.Update([
                .. reader.ReadMany(r => KeyValuePair.Create<Bytes, Bytes>(r.ReadFirstString(), r.ReadFirstString())),
            ]),
            _ => throw new InvalidDataException($"unknown record kind ({lead})"),
        };
        return new LogEntry(position, command, session);
    }

    public static KeyValuePair<Bytes, StoredValue> ReadFirstValue(this BinaryReader reader) =>
        new(reader.ReadFirstString(), new StoredValue(reader.ReadFirstString(), reader.Read7BitEncodedInt64()));

    /// <param name="hasEpochs">Otherwise positions are sequences alone, and there is no floor.</param>
    public static SessionRecord ReadFirstSession(this BinaryReader reader, bool hasEpochs)
    {
        var client = reader.ReadFirstString();
        var completedBelow = reader.Read7BitEncodedInt64();
        var lastUsed = hasEpochs ? reader.ReadPosition() : new Position(Epoch.None, reader.Read7BitEncodedInt64());
        var floor = hasEpochs ? reader.ReadPosition() : Position.Zero;
        // Format 1 has no request fingerprints.
        var answers = reader.ReadMany(r => new SessionAnswer(r.Read7BitEncodedInt64(), 0, r.ReadFirstResult()));
        return new SessionRecord(client, completedBelow, lastUsed, [.. answers], floor);
    }

    /// <summary>UTF-8, or UTF-16 for a string with unpaired surrogates.</summary>
    public static string ReadFirstString(this BinaryReader reader)
    {
        var header = reader.Read7BitEncodedInt64();
        if ((header & 1) == 0)
            return Encoding.UTF8.GetString(reader.ReadExactly(header >> 1));
        var units = MemoryMarshal.Cast<byte, char>(reader.ReadExactly((header >> 2) * 2)).ToArray();
        // Later formats cannot represent unpaired surrogates.
        return Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(units));
    }

    private static IEnumerable<T> ReadMany<T>(this BinaryReader reader, Func<BinaryReader, T> read)
    {
        for (var left = reader.Read7BitEncodedInt(); left > 0; left--)
            yield return read(reader);
    }

    private static CommandResult ReadFirstResult(this BinaryReader reader) =>
        reader.ReadByte() switch
        {
            0 => CommandResult.None.Instance,
            1 => new CommandResult.Stored(reader.Read7BitEncodedInt64(), reader.ReadBoolean()),
            2 => new CommandResult.Updated(reader.Read7BitEncodedInt64(), (int)reader.Read7BitEncodedInt64()),
            3 => CommandResult.Deleted.Instance,
            4 => CommandResult.NotFound.Instance,
            5 => new CommandResult.VersionMismatch(reader.Read7BitEncodedInt64()),
            6 => CommandResult.SessionExpired.Instance,
            var kind => throw new InvalidDataException($"unknown result kind ({kind})"),
        };
}
