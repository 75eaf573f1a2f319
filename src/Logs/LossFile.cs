using System.Text.Json;
using Failover.Logs.Sources;

namespace Failover.Logs;

/// <summary>Records the losses that this node's consumer has found, until an operator deletes the file.</summary>
/// <remarks>One writer at a time; any thread may read.</remarks>
internal sealed class LossFile(string path, TimeProvider time)
{
    public string Path => path;

    /// <summary>The oldest first.</summary>
    public IReadOnlyList<LossDocument> All
    {
        get
        {
            try
            {
                return File.Exists(path) ? [.. File.ReadLines(path).Select(Parse).OfType<LossDocument>()] : [];
            }
            catch (FileNotFoundException)
            {
                return [];
            }
        }
    }

    /// <summary>Null if no loss is recorded.</summary>
    public PersistentError? Fault =>
        All is [var first, ..] all
            ? new(
                "accepted events are missing",
                first.At,
                $"{first.Loss.Reason}{(all.Count > 1 ? $" (and {all.Count - 1} more)" : "")}; delete {path} to acknowledge"
            )
            : null;

    /// <summary>Returns when the record is on disk.</summary>
    /// <returns>False if it is already recorded: a consumer that stops before storing its position finds the loss again.</returns>
    public bool Add(Loss loss)
    {
        if (All.Any(each => each.Loss == loss))
            return false;
        SyncedFiles.AppendLines(path, [new(time.GetUtcNow(), loss)], LogDocuments.Relaxed.LossDocument);
        return true;
    }

    private static LossDocument? Parse(string line)
    {
        try
        {
            return line is "" ? null : JsonSerializer.Deserialize(line, LogDocuments.Default.LossDocument);
        }
        catch (JsonException)
        {
            // The write failed, and was retried on the next line.
            return null;
        }
    }
}

/// <summary>One line of the file.</summary>
internal sealed record LossDocument(DateTimeOffset At, Loss Loss);
