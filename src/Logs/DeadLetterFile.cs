using System.Text;
using System.Text.Json.Serialization;
using System.Text.Unicode;

namespace Failover.Logs;

/// <summary>An event or record that can never be stored, and the reason.</summary>
/// <param name="Event">Null if the record is not a valid event.</param>
/// <param name="Record">The raw record in that case.</param>
/// <param name="Place">The record's location in the source.</param>
internal sealed record Refused(string Reason, LogEvent? Event, byte[]? Record = null, string? Place = null);

/// <summary>Keeps records that can never be stored, one JSON document per line, so that they do not block later events.</summary>
/// <remarks>One writer at a time; any thread may count.</remarks>
internal sealed class DeadLetterFile(string path, TimeProvider time)
{
    private Counted _counted = new(0, 0);

    public string Path => path;

    /// <summary>The number of records; 0 once the file has been removed.</summary>
    public int Count
    {
        get
        {
            var length = new FileInfo(path) is { Exists: true } file ? file.Length : 0;
            if (_counted.Length != length)
                _counted = new(length, length == 0 ? 0 : File.ReadLines(path).Count(line => line.Length > 0));
            return _counted.Lines;
        }
    }

    /// <summary>Returns when they are on disk.</summary>
    public void Add(IEnumerable<Refused> refused) =>
        SyncedFiles.AppendLines(path, refused.Select(Describe), LogDocuments.Relaxed.SetAsideDocument);

    private SetAsideDocument Describe(Refused refused)
    {
        var isText = refused.Record is { } record && Utf8.IsValid(record);
        return new(
            time.GetUtcNow(),
            refused.Reason,
            refused.Place,
            refused.Event,
            isText ? Encoding.UTF8.GetString(refused.Record!) : null,
            isText ? null : refused.Record
        );
    }

    private sealed record Counted(long Length, int Lines);
}

/// <summary>One line of the file. Exactly one of the event, the text and the bytes is set.</summary>
/// <param name="Bytes">A non-UTF-8 record, in base64.</param>
internal sealed record SetAsideDocument(
    DateTimeOffset At,
    string Reason,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Place,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] LogEvent? Event,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Text,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] byte[]? Bytes
);
