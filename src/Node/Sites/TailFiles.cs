using System.Diagnostics;
using System.Text.Json;
using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Node.Http;

namespace Failover.Node.Sites;

/// <summary>
/// The writes that this site had acknowledged and the other one never got, as files for a person: a JSON document a line, in the order
/// in which it was written. They stay until somebody removes them.
/// </summary>
internal sealed class TailFiles(string directory)
{
    private const string Pattern = "*.jsonl";

    /// <summary>Any thread may look.</summary>
    public IReadOnlyList<string> Kept =>
        Directory.Exists(directory) ? [.. Directory.EnumerateFiles(directory, Pattern).Order()] : [];

    /// <returns>What to tell the operator.</returns>
    /// <exception cref="IOException">It could not be written: then what it was to contain must not be given up.</exception>
    public string Keep(Tail tail)
    {
        Directory.CreateDirectory(directory);
        var lines = new MemoryStream();
        foreach (var (key, value) in tail.Written)
            Write(lines, tail, key, value.Json, value.Version);
        foreach (var entry in tail.Entries)
            Write(lines, tail, entry);
        var path = Path.Combine(directory, $"partition-{tail.Partition}-after-{tail.Shared}.jsonl");
        for (var number = 2; File.Exists(path); number++)
            path = Path.Combine(directory, $"partition-{tail.Partition}-after-{tail.Shared}-{number}.jsonl");
        using (var file = LocalDisk.Instance.Open(path, FileMode.CreateNew))
        {
            file.Write(lines.GetBuffer().AsSpan(0, (int)lines.Length), 0);
            file.Sync();
        }

        LocalDisk.Instance.SyncDirectory(directory);
        return $"partition {tail.Partition}: {tail.Written.Length + tail.Entries.Length} writes that may have been acknowledged are missing on the new primary, and are kept in {path}";
    }

    private static void Write(Stream lines, Tail tail, LogEntry entry)
    {
        switch (entry.Command)
        {
            case Command.Put put:
                Write(lines, tail, put.Key, put.Value, entry.Position.Version);
                break;
            case Command.Delete delete:
                Write(lines, tail, delete.Key, null, entry.Position.Version);
                break;
            case Command.Add add:
                Write(lines, tail, add.Key, null, entry.Position.Version, add.Amount);
                break;
            case Command.Update update:
                foreach (var (key, value) in update.Entries)
                    Write(lines, tail, key, value, entry.Position.Version);
                break;
            case Command.Transaction transaction:
                foreach (var change in transaction.Changes)
                    Write(lines, tail, change.Key, change.Value, entry.Position.Version);
                break;
            case Command.Barrier:
                break;
            default:
                throw new UnreachableException($"Unhandled command: {entry.Command}");
        }
    }

    /// <param name="json">Null: the key was deleted, or something was added to it.</param>
    private static void Write(Stream lines, Tail tail, Bytes key, Bytes? json, long version, long? added = null)
    {
        using (var writer = new Utf8JsonWriter(lines, Documents.Writing))
        {
            writer.WriteStartObject();
            writer.WriteString("key", key.Span);
            if (added is { } amount)
                writer.WriteNumber("added", amount);
            else if (json is not { } text)
                writer.WriteBoolean("deleted", true);
            else
            {
                writer.WritePropertyName("value");
                writer.WriteRawValue(text.Span, skipInputValidation: true);
            }

            writer.WriteNumber("version", version);
            writer.WriteNumber("partedAt", tail.Shared);
            writer.WriteEndObject();
        }

        lines.WriteByte((byte)'\n');
    }
}
