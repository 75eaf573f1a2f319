using System.Text.Encodings.Web;
using System.Text.Json;
using Failover.Core.Replication;

namespace Failover.Node.Replication;

/// <summary>
/// Keeps writes that may have been acknowledged, but that the new primary or site lacks, as JSON lines in log order. The
/// files stay until an operator removes them.
/// </summary>
internal sealed class TailFiles(string directory)
{
    private static readonly JsonWriterOptions Readable = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Thread-safe.</summary>
    public IReadOnlyList<string> Kept =>
        Directory.Exists(directory) ? [.. Directory.EnumerateFiles(directory, "*.jsonl").Order()] : [];

    /// <returns>A message for the operator.</returns>
    /// <exception cref="IOException">The file could not be written, so the entries must not be discarded.</exception>
    public string Keep(DivergedTail tail)
    {
        var (content, count) = (new MemoryStream(), 0);
        foreach (var line in TailLine.Of(tail))
        {
            Write(content, line, tail.Shared);
            count++;
        }
        if (count == 0)
            return $"partition {tail.Partition}: the new primary lacks {tail.Entries.Length} entries, which changed no key";

        Directory.CreateDirectory(directory);
        var path = Path.Combine(directory, $"partition-{tail.Partition}-after-{tail.Shared}.jsonl");
        for (var number = 2; File.Exists(path); number++)
            path = Path.Combine(directory, $"partition-{tail.Partition}-after-{tail.Shared}-{number}.jsonl");
        LocalDisk.Instance.WriteAtomically(path, content.GetBuffer().AsSpan(0, (int)content.Length));
        return $"partition {tail.Partition}: {count} writes that may have been acknowledged are missing on the new primary, and are kept in {path}";
    }

    private static void Write(MemoryStream content, TailLine line, long partedAt)
    {
        using (var writer = new Utf8JsonWriter(content, Readable))
        {
            writer.WriteStartObject();
            writer.WriteString("key", line.Key.ToString());
            if (line.Added is { } amount)
                writer.WriteNumber("added", amount);
            else if (line.Json is not { } json)
                writer.WriteBoolean("deleted", true);
            else
            {
                writer.WritePropertyName("value");
                writer.WriteRawValue(json.Span, skipInputValidation: true);
            }

            writer.WriteNumber("version", line.Version);
            if (line.Type is { } type && type != DataType.Json)
                writer.WriteString("type", type.Name);
            if (line.Ttl > TimeSpan.Zero)
                writer.WriteNumber("ttl", line.Ttl.TotalSeconds);
            writer.WriteNumber("partedAt", partedAt);
            writer.WriteEndObject();
        }

        content.WriteByte((byte)'\n');
    }
}
