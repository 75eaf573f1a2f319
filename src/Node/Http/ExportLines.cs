using System.Buffers;
using System.Text.Json;

namespace Failover.Node.Http;

/// <summary>One item of an export, or one part of a large one.</summary>
/// <param name="Json">An object without its links to other lines. Valid until the next line is requested.</param>
/// <param name="Continues">This is only a piece of the object, and the rest follows.</param>
internal readonly record struct ExportLine(
    Bytes Key,
    ReadOnlyMemory<byte> Json,
    bool IsLastPart,
    bool Continues = false
);

internal enum LineFormat
{
    /// <summary><c>{"KEY":VALUE}</c>.</summary>
    Member,

    /// <summary>The key, value, version and TTL, as a <c>GET</c> returns them.</summary>
    Item,

    /// <summary>Adds types and deadlines, and splits large values into several lines.</summary>
    Backup,
}

/// <summary>Renders the items of several partitions, in key order.</summary>
/// <param name="maps">They are unpinned when this is disposed.</param>
internal sealed class ExportLines(StoredMap[] maps, LineFormat format) : IDisposable
{
    /// <summary>Importing one part must not hold up the event loop.</summary>
    private const int PartBytes = 32 << 10;

    private static readonly Bytes Placeholder = "0";
    private static readonly JsonEncodedText KeyName = JsonEncodedText.Encode("key");
    private static readonly JsonEncodedText ValueName = JsonEncodedText.Encode("value");
    private static readonly JsonEncodedText VersionName = JsonEncodedText.Encode("version");
    private static readonly JsonEncodedText TypeName = JsonEncodedText.Encode("type");

    private readonly SortedItems _items = new(maps);

    /// <summary>Raises each of <see cref="BackupLinks.Groups"/> to the last key that is not in it.</summary>
    public void FindLastKeys(Dictionary<string, Bytes> lastKeys)
    {
        foreach (var group in BackupLinks.Groups)
        {
            for (var index = _items.Count - 1; index >= 0; index--)
            {
                var (item, _) = _items[index];
                if (BackupLinks.IsIn(group, $"{item.Key}", item.Deadline != 0))
                    continue;
                if (!lastKeys.TryGetValue(group, out var known) || known < item.Key)
                    lastKeys[group] = new Bytes(item.Key.Span.ToArray());
                break;
            }
        }
    }

    public IEnumerable<ExportLine> Read()
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer, Documents.Writing);
        for (var index = 0; index < _items.Count; index++)
        {
            var (item, map) = _items[index];
            var isInPieces = format != LineFormat.Backup && item.Value.Collection is { Size: > PartBytes };
            using var parts = (
                format == LineFormat.Backup
                    ? item.Value.Type.ToJsonParts(item.Value, PartBytes)
                    : [isInPieces ? Placeholder : item.Value.ToJson()]
            ).GetEnumerator();
            for (var (part, hasMore) = (1, parts.MoveNext()); hasMore; part++)
            {
                writer.WriteStartObject();
                var valueEnd = WriteItem(writer, item, parts.Current, map);
                hasMore = parts.MoveNext();
                if (hasMore || part > 1)
                    writer.WriteNumber("part", part);
                writer.WriteEndObject();
                writer.Flush();
                var line = new ExportLine(item.Key, buffer.WrittenMemory, IsLastPart: !hasMore);
                if (isInPieces)
                {
                    yield return line with
                    {
                        Json = line.Json[..(valueEnd - Placeholder.Length)],
                        Continues = true,
                    };
                    foreach (var piece in item.Value.ToJsonPieces())
                        yield return line with
                        {
                            Json = piece.Memory,
                            Continues = true,
                        };
                }

                yield return isInPieces ? line with { Json = line.Json[valueEnd..] } : line;
                writer.Reset();
                buffer.ResetWrittenCount();
            }
        }
    }

    public void Dispose()
    {
        _items.Dispose();
        Array.ForEach(maps, map => map.Unpin());
    }

    /// <returns>Where the value ends in the line.</returns>
    private int WriteItem(Utf8JsonWriter writer, in Item item, Bytes json, StoredMap map)
    {
        if (format != LineFormat.Member)
        {
            if (item.Key.IsText)
                writer.WriteString(KeyName, item.Key.Span);
            else
                writer.WriteString(KeyName, item.Key.ToString());
            writer.WritePropertyName(ValueName);
        }
        else if (item.Key.IsText)
            writer.WritePropertyName(item.Key.Span);
        else
            writer.WritePropertyName(item.Key.ToString());
        writer.WriteRawValue(json.Span, skipInputValidation: true);
        var valueEnd = (int)writer.BytesCommitted + writer.BytesPending;
        if (format != LineFormat.Member)
            WriteMetadata(writer, item, map, isBackup: format == LineFormat.Backup);
        return valueEnd;
    }

    private static void WriteMetadata(Utf8JsonWriter writer, in Item item, StoredMap map, bool isBackup)
    {
        writer.WriteNumber(VersionName, item.Version);
        if (isBackup && item.Value.Type != DataType.Json)
            writer.WriteString(TypeName, item.Value.Type.Name);
        if (item.Deadline == 0)
            return;
        writer.WriteNumber("ttl", Math.Max(0.001, new TimeSpan(item.Deadline - map.Time).TotalSeconds));

        // Until the partition's clock starts, it has only relative TTLs.
        if (isBackup && map.Time > 0)
            writer.WriteNumber(
                "expiresAt",
                (long)(((Int128)item.Deadline + map.WallOffset) / TimeSpan.TicksPerMillisecond)
            );
    }
}
