using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Failover.Logs.Sources;

/// <summary>
/// Queues events in files shared by all nodes of one machine. Each node writes to its own directory, so none blocks another, even if it
/// freezes in the middle of a write.
/// </summary>
/// <param name="directory">The same for all nodes.</param>
/// <param name="node">The node whose partition this process writes.</param>
/// <param name="limit">The maximum backlog of one partition, in bytes.</param>
/// <param name="replay">How many bytes of stored events each partition keeps at least, in case the store loses them.</param>
internal sealed class Inbox(string directory, string node, long limit, long replay, TimeProvider time)
    : ISource,
        IAsyncDisposable
{
    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromMilliseconds(5);

    private readonly InboxWriter _writer = new(Path.Combine(directory, node), limit, time);
    private readonly ConcurrentDictionary<string, long> _released = [];

    public Task Append(IReadOnlyList<LogEvent> events, CancellationToken cancellation)
    {
        var lines = new ArrayBufferWriter<byte>(256 * events.Count);
        var line = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(line, new() { SkipValidation = true });
        foreach (var one in events)
        {
            JsonSerializer.Serialize(json, one, LogDocuments.Relaxed.LogEvent);
            json.Flush();
            Segment.WriteEvent(line.WrittenSpan, lines);
            json.Reset();
            line.ResetWrittenCount();
        }

        return _writer.Append(lines.WrittenMemory, events.Count).WaitAsync(cancellation);
    }

    public async IAsyncEnumerable<Batch> Read(
        IReadOnlyDictionary<string, long> positions,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var readers = new Dictionary<string, InboxReader>();
        try
        {
            while (true)
            {
                var isIdle = true;
                foreach (var partition in Directory.GetDirectories(directory))
                {
                    if (!readers.TryGetValue(partition, out var reader))
                        reader = readers[partition] = new(partition, positions.GetValueOrDefault(Name(partition)));
                    cancellation.ThrowIfCancellationRequested();
                    if (reader.Next() is not { } batch)
                        continue;
                    isIdle = false;
                    yield return batch;
                }

                if (isIdle)
                    await Task.Delay(LookAgainAfter, time, cancellation);
            }
        }
        finally
        {
            foreach (var reader in readers.Values)
                reader.Dispose();
        }
    }

    public Task<IReadOnlyList<PartitionStatus>> Measure(
        IReadOnlyDictionary<string, long> positions,
        CancellationToken cancellation
    ) =>
        Task.FromResult<IReadOnlyList<PartitionStatus>>([
            .. Directory
                .GetDirectories(directory)
                .Order()
                .Select(each => Measure(each, positions.GetValueOrDefault(Name(each)))),
        ]);

    public void Release(string partition, long position)
    {
        var (number, _) = Segment.Split(position);
        if (_released.TryGetValue(partition, out var last) && last == number)
            return;
        var folder = Path.Combine(directory, partition);
        var stored = Segment.StoredIn(folder);
        SyncedFiles.CreateDirectory(stored);
        foreach (var segment in Segment.In(folder).Where(each => each.Number < number))
            File.Move(segment.Path, (segment with { Directory = stored }).Path, overwrite: true);
        Trim([.. Segment.In(stored).Where(each => each.Number < number)]);
        _released[partition] = number;
    }

    public ValueTask DisposeAsync() => _writer.DisposeAsync();

    /// <summary>Deletes the oldest segments while the remaining ones still cover the replay limit.</summary>
    private void Trim(Segment[] stored)
    {
        var kept = stored.Sum(segment => segment.Length);
        foreach (var segment in stored)
        {
            kept -= segment.Length;
            if (kept < replay)
                return;
            File.Delete(segment.Path);
        }
    }

    private static string Name(string partition) => Path.GetFileName(partition);

    private static PartitionStatus Measure(string partition, long position)
    {
        var (number, offset) = Segment.Split(position);
        var waiting = Segment.From(partition, number);
        var read = waiting
            .Select(each => each.CountAt(Math.Max(each.Number == number ? offset : 0, Segment.Beginning)))
            .FirstOrDefault(count => count is not null)
            ?? 0;
        // A write that failed is not counted, but may have been read.
        return new(Name(partition), read, Math.Max(0, (Segment.CountAfter(waiting) ?? 0) - read));
    }
}
