using System.Buffers;
using System.Text.Json;

namespace Failover.Node.Http;

/// <summary>One item of an export, or one part of a large one.</summary>
/// <param name="Json">An object without its links to other lines. Valid until the next line is requested.</param>
internal readonly record struct ExportLine(Bytes Key, ReadOnlyMemory<byte> Json, bool IsLastPart);

/// <summary>Renders the items of several partitions, in key order.</summary>
/// <param name="isBackup">Adds types and deadlines, and splits large values.</param>
internal sealed class ExportLines(StoredMap[] maps, bool isBackup) : IDisposable
{
    /// <summary>Importing one part must not hold up the event loop.</summary>
    private const int PartBytes = 32 << 10;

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
            using var parts = (
                isBackup ? item.Value.Type.ToJsonParts(item.Value, PartBytes) : [item.Value.ToJson()]
            ).GetEnumerator();
            for (var (part, hasMore) = (1, parts.MoveNext()); hasMore; part++)
            {
                writer.WriteStartObject();
                WriteItem(writer, item, parts.Current, map);
                hasMore = parts.MoveNext();
                if (hasMore || part > 1)
                    writer.WriteNumber("part", part);
                writer.WriteEndObject();
                writer.Flush();
                yield return new ExportLine(item.Key, buffer.WrittenMemory, IsLastPart: !hasMore);
                writer.Reset();
                buffer.ResetWrittenCount();
            }
        }
    }

    public void Dispose() => _items.Dispose();

    private void WriteItem(Utf8JsonWriter writer, in Item item, Bytes json, StoredMap map)
    {
        writer.WriteString("key", item.Key.ToString());
        writer.WritePropertyName("value");
        writer.WriteRawValue(json.Span, skipInputValidation: true);
        writer.WriteNumber("version", item.Version);
        if (isBackup && item.Value.Type != DataType.Json)
            writer.WriteString("type", item.Value.Type.Name);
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
