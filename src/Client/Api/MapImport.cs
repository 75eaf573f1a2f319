using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Text;
using Failover.Core;
using Failover.Core.Store;

namespace Failover.Client.Api;

/// <summary>Writes the keys of an exported map. Each key is replaced atomically, so it can be interrupted and repeated.</summary>
/// <param name="partitions">Only keys of one partition can be written together.</param>
internal sealed class MapImport(FormationApi api, int partitions)
{
    /// <summary>A node's default limit for one request.</summary>
    private const int MaxKeys = 1_000;

    /// <summary>Fits into a body of 8 MiB even at six bytes per character, the longest escape.</summary>
    private const int MaxCharacters = 1 << 20;

    private const int RequestsAtOnce = 32;

    private readonly ConcurrentDictionary<PartitionId, ClientSession> _sessions = [];

    /// <summary>The remaining parts of these keys are skipped.</summary>
    private readonly ConcurrentDictionary<string, bool> _refused = [];
    private long _expired;
    private long _skipped;

    /// <summary>Identifies the parts of the current large value.</summary>
    private Guid _upload;

    /// <summary>If set, receives each key that the formation rejects, with the reason, and the import continues.</summary>
    public Action<string, string>? Refuse { get; init; }

    /// <summary>Keys that were not restored, because their deadline had passed.</summary>
    public long Expired => _expired;

    /// <summary>The formation is at protocol level 4, so it could not stage the parts of a large value until it was complete.</summary>
    public bool WroteInPlace { get; private set; }

    /// <summary>Raises the formation's epochs and versions above those of the formation that the backup is from.</summary>
    public static async Task BumpAsync(FormationApi api, long highestVersion, CancellationToken cancel)
    {
        var request = new ApiRequest(HttpMethod.Post, $"/restore?highestVersion={highestVersion}")
        {
            IsIdempotent = true,
        };
        var answer = await api.Client.SendAsync(request, cancel);
        if (!answer.IsSuccess)
            throw new CommandException(
                $"{answer.Problem?.Detail ?? $"{answer.Endpoint} returned HTTP {answer.Status}"}; nothing was applied"
            );
    }

    /// <summary>Puts the import into the history, because JSON values are sent as ordinary writes.</summary>
    /// <remarks>The response is ignored: a 0.4.0 node lacks the route, and any other refusal recurs with the first write.</remarks>
    public static Task AnnounceAsync(FormationApi api, CancellationToken cancel) =>
        api.Client.SendAsync(new ApiRequest(HttpMethod.Post, "/state/import/begin") { IsIdempotent = true }, cancel);

    /// <summary>If a key occurs more than once, the last line wins.</summary>
    /// <returns>How many keys were written.</returns>
    public async Task<long> WriteAsync(IAsyncEnumerable<MapLine> lines, CancellationToken cancel)
    {
        var (count, characters) = (0L, 0);
        var batch = new Dictionary<string, MapLine>(StringComparer.Ordinal);
        // The next batch is read while one is written.
        var writing = Task.CompletedTask;
        try
        {
            await foreach (var line in lines)
            {
                if (batch.Count == MaxKeys || characters > MaxCharacters || line.IsPart)
                    await BeginBatch();
                if (line.IsPart)
                    await writing;
                if (_refused.ContainsKey(line.Key) || line.IsReserved)
                    continue;
                count += line.HasMore ? 0 : 1;
                if (line.IsPart)
                {
                    _upload = line.Part > 1 ? _upload : Guid.NewGuid();
                    await WriteAsync(new[] { line }, cancel);
                    continue;
                }

                batch[line.Key] = line;
                characters += line.Key.Length + JsonMarshal.GetRawUtf8Value(line.Value).Length;
            }

            await BeginBatch();
        }
        finally
        {
            await writing;
        }

        return count - Expired - _skipped;

        async Task BeginBatch()
        {
            await writing;
            writing = WriteBatchAsync([.. batch.Values], cancel);
            batch.Clear();
            characters = 0;
        }
    }

    private async Task WriteBatchAsync(MapLine[] batch, CancellationToken cancel)
    {
        await WriteAsync(batch.Where(line => !line.IsTyped).ToList(), cancel);
        await Parallel.ForEachAsync(
            batch.Where(line => line.IsTyped).GroupBy(line => HashSlot.PartitionOf(line.Key, partitions)),
            new ParallelOptions { MaxDegreeOfParallelism = RequestsAtOnce, CancellationToken = cancel },
            async (part, cancelled) => await WriteAsync(part.ToArray(), cancelled)
        );
    }

    /// <summary>Keys with a TTL are written one by one, because a multi-key update cannot set TTLs.</summary>
    private Task WriteAsync(IReadOnlyCollection<MapLine> batch, CancellationToken cancel) =>
        Parallel.ForEachAsync(
            batch
                .Where(line => line.Ttl is null)
                .GroupBy(line => HashSlot.PartitionOf(line.Key, partitions))
                .Select(part => part.ToArray())
                .Concat(batch.Where(line => line.Ttl is not null).Select(line => new[] { line })),
            new ParallelOptions { MaxDegreeOfParallelism = RequestsAtOnce, CancellationToken = cancel },
            async (part, cancelled) => await WriteAsync(part, cancelled)
        );

    private async Task WriteAsync(MapLine[] lines, CancellationToken cancel)
    {
        var answer = await api.Client.SendAsync(RequestFor(lines), cancel);
        var isRefused = Refuse is not null && (answer.Status is 400 or 413 or 414);
        if ((answer.Status == 413 || isRefused) && lines.Length > 1)
        {
            // The node's limits are below the defaults, or one of the lines is invalid.
            await WriteAsync(lines[..(lines.Length / 2)], cancel);
            await WriteAsync(lines[(lines.Length / 2)..], cancel);
        }
        else if (isRefused)
        {
            await SkipAsync(lines[0], answer.Problem?.Detail ?? $"HTTP {answer.Status}", cancel);
        }
        else if (lines[0].IsTyped && answer.IsSuccess)
        {
            Interlocked.Add(
                ref _expired,
                FormationApi.Parse(answer, DocumentsContext.Default.JsonElement).GetProperty("expired").GetInt32()
            );
        }
        else if (lines[0] is { HasMore: true, Part: 1 } && !WroteInPlace && CannotStage(answer))
        {
            WroteInPlace = true;
            await WriteAsync(lines, cancel);
        }
        else if (!answer.IsSuccess)
        {
            var problem = FormationApi.Parse(answer, DocumentsContext.Default.ProblemDocument);
            var remedy = answer.Status switch
            {
                400 => "correct the line, and ",
                413 => "raise failover.limits, and ",
                _ => "",
            };
            throw new CommandException(
                $"key '{lines[0].Key}'{(lines.Length > 1 ? $" and {lines.Length - 1} more" : "")}: {problem.Detail}; the import is incomplete: {remedy}run it again"
            );
        }
    }

    /// <summary>Deletes a collection that was partly written in place, so that it is not mistaken for a complete one.</summary>
    private async Task SkipAsync(MapLine line, string why, CancellationToken cancel)
    {
        _refused[line.Key] = true;
        Interlocked.Add(ref _skipped, line.HasMore ? 0 : 1);
        var delete = new ApiRequest(HttpMethod.Delete, FormationApi.KeyPath(line.Key)) { IsIdempotent = true };
        var remains =
            WroteInPlace
            && line.Part > 1
            && await api.Client.SendAsync(delete, cancel) is { IsSuccess: false, IsMissing: false };
        Refuse?.Invoke(line.Key, remains ? $"{why}; the parts already imported remain" : why);
    }

    private ApiRequest RequestFor(MapLine[] lines) =>
        lines switch
        {
            // Without a session, a late duplicate of a value's first part would discard the later ones.
            [{ IsTyped: true } first, ..] => new(
                HttpMethod.Post,
                first.IsPart && !WroteInPlace
                    ? $"/state/import/part?upload={_upload:N}{(first.HasMore ? "" : "&last=true")}"
                    : "/state/import",
                string.Join('\n', lines.Select(line => line.TypedBody)),
                _sessions.GetOrAdd(HashSlot.PartitionOf(first.Key, partitions), _ => new())
            ),
            [{ Ttl: not null } single] => new(HttpMethod.Put, FormationApi.KeyPath(single.Key), single.Body)
            {
                IsIdempotent = true,
            },
            _ => new(HttpMethod.Patch, "/state", Together(lines)) { IsIdempotent = true },
        };

    /// <summary>The node runs release 0.4.0, or its formation is still at that release's level.</summary>
    private static bool CannotStage(ApiResponse answer) =>
        answer is { Status: 404 or 405 } or { Status: 409, Problem.Reason: "conflict" };

    private static string Together(MapLine[] lines)
    {
        var json = new StringBuilder();
        foreach (var line in lines)
            json.Append(json.Length == 0 ? '{' : ',').Append(ValueText.Quote(line.Key)).Append(':').Append(line.Body);
        return json.Append('}').ToString();
    }
}
