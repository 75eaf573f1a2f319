using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Failover.Core.Store;

namespace Failover.Client.Api;

/// <summary>Reads the whole map as lines that <see cref="MapLine"/> understands.</summary>
internal static class MapExport
{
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
        catch (HttpRequestException e) when (e.StatusCode == HttpStatusCode.NotFound && replica is not null)
        {
            throw new CommandException($"{node} knows no data node {replica}");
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
}
