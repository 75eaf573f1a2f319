using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Failover.Core.Store;

namespace Failover.Client.Api;

/// <summary>Reads the whole map as lines that <see cref="MapLine"/> understands.</summary>
internal static class MapExport
{
    /// <param name="replica">A node whose replicas are read instead of the primaries, which needs no majority.</param>
    /// <returns>The number of keys, excluding reserved ones.</returns>
    /// <exception cref="CommandException">The file does not hold the whole map.</exception>
    public static async Task<long> WriteAsync(
        FormationApi api,
        string? replica,
        TextWriter to,
        CancellationToken cancel
    )
    {
        // Moves a responding node to the front of the endpoints.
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

    /// <summary>Parses only possible continuation lines. Reserved keys survive a flush, so counting them would hide an empty store.</summary>
    private static bool BeginsKey(string line)
    {
        const string Start = "{\"key\":\"";
        var name = line.StartsWith(Start, StringComparison.Ordinal) ? line.AsSpan(Start.Length) : [];
        if (name.IndexOf('"') is > 0 and var end && ReservedKeys.Contains(new Bytes($"{name[..end]}").Span))
            return false;
        return !(line.Contains("\"part\":", StringComparison.Ordinal) && MapLine.Parse(line, out _)?.Part > 1);
    }
}
