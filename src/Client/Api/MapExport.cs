using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Failover.Core.Store;

namespace Failover.Client.Api;

/// <summary>Reads the whole map as lines that <see cref="MapLine"/> understands.</summary>
internal static class MapExport
{
    /// <summary>How many keys are asked for at once where each is asked for.</summary>
    private const int AtOnce = 32;

    /// <param name="replica">A node whose own copies are read instead of the primaries; no majority is needed then.</param>
    /// <returns>How many keys there are, without the formation's own.</returns>
    /// <exception cref="CommandException">The file does not hold the whole map.</exception>
    public static async Task<long> WriteAsync(
        FormationApi api,
        string? replica,
        TextWriter to,
        CancellationToken cancel
    )
    {
        // Afterwards the first endpoint is one that answers.
        await api.ClusterAsync(cancel);
        var node = api.Client.Endpoints[0];
        var source = replica is null ? "" : $"&replica={Uri.EscapeDataString(replica)}";
        try
        {
            await using var body = await api.Client.OpenAsync(node, $"/state/export?linked=true{source}", cancel);
            using var lines = new StreamReader(body);
            var count = 0L;
            while (await lines.ReadLineAsync(cancel) is { } line)
            {
                await to.WriteLineAsync(line.AsMemory(), cancel);
                count += BeginsKey(line) ? 1 : 0;
            }
            return count;
        }
        catch (HttpRequestException older) when (older.StatusCode == HttpStatusCode.NotFound)
        {
            return replica is null
                ? await WriteEachAsync(api, to, cancel)
                : throw new CommandException($"{node} knows no data node {replica}, or its release cannot export one");
        }
        catch (Exception e) when (e is HttpRequestException or HttpIOException || e.InnerException is SocketException)
        {
            throw new CommandException($"{node} did not send the whole map ({e.Message}); export it again");
        }
    }

    /// <summary>Parses only the lines that may not. The formation's own keys survive a flush, and must not hide an empty store.</summary>
    private static bool BeginsKey(string line)
    {
        const string Start = "{\"key\":\"";
        var name = line.StartsWith(Start, StringComparison.Ordinal) ? line.AsSpan(Start.Length) : [];
        if (name.IndexOf('"') is > 0 and var end && ReservedKeys.Contains(new Bytes($"{name[..end]}").Span))
            return false;
        return !(line.Contains("\"part\":", StringComparison.Ordinal) && MapLine.Parse(line, out _)?.Part > 1);
    }

    /// <summary>
    /// For a node of an older release. Its document of the whole map is one moment's, but only a key's own one says how long
    /// the key lives. A key that has gone meanwhile is left out.
    /// </summary>
    private static async Task<long> WriteEachAsync(FormationApi api, TextWriter to, CancellationToken cancel)
    {
        var count = 0L;
        foreach (var keys in (await api.StateAsync("primary", cancel)).EnumerateObject().Chunk(AtOnce))
        {
            var now = await Task.WhenAll(keys.Select(key => api.GetAsync(key.Name, stale: false, cancel)));
            foreach (var (key, found) in keys.Zip(now))
            {
                if (found is not { } document)
                    continue;
                var ttl = document.TryGetProperty("ttl", out var seconds) ? $",\"ttl\":{seconds.GetRawText()}" : "";
                await to.WriteLineAsync(
                    $$"""{"key":{{ValueText.Quote(key.Name)}},"value":{{key.Value.GetRawText()}}{{ttl}}}""",
                    CancellationToken.None
                );
                count++;
            }
        }

        return count;
    }
}
