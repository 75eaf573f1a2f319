using System.Net;
using System.Net.Sockets;
using System.Text;
using Failover.Core.Store;

namespace Failover.Client.Api;

/// <summary>Reads the whole map as lines that <see cref="MapLine"/> understands.</summary>
internal static class MapExport
{
    private const int BufferBytes = 256 << 10;

    /// <param name="replica">A node whose replicas are read instead of the primaries, which needs no majority.</param>
    /// <param name="write">Receives whole lines in UTF-8.</param>
    /// <returns>The number of keys, excluding reserved ones.</returns>
    /// <exception cref="CommandException">The file does not hold the whole map.</exception>
    public static async Task<long> WriteAsync(
        FormationApi api,
        string? replica,
        Action<ReadOnlySpan<byte>> write,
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
            return await CopyLinesAsync(body, write, cancel);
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

    /// <summary>Writes only whole lines, as many at once as have arrived.</summary>
    private static async Task<long> CopyLinesAsync(
        Stream from,
        Action<ReadOnlySpan<byte>> write,
        CancellationToken cancel
    )
    {
        var (buffer, length, keys) = (new byte[BufferBytes], 0, 0L);
        while (await from.ReadAsync(buffer.AsMemory(length), cancel) is > 0 and var read)
        {
            var end = buffer.AsSpan(length, read).LastIndexOf((byte)'\n') is >= 0 and var feed ? length + feed + 1 : 0;
            length += read - end;
            if (end > 0)
            {
                keys += CountKeys(buffer.AsSpan(0, end - 1));
                write(buffer.AsSpan(0, end));
                Array.Copy(buffer, end, buffer, 0, length);
            }
            else if (length == buffer.Length)
                Array.Resize(ref buffer, 2 * length);
        }

        if (length == 0)
            return keys;
        write([.. buffer.AsSpan(0, length), (byte)'\n']);
        return keys + CountKeys(buffer.AsSpan(0, length));
    }

    private static int CountKeys(ReadOnlySpan<byte> lines)
    {
        var count = 0;
        foreach (var line in lines.Split((byte)'\n'))
            count += BeginsKey(lines[line]) ? 1 : 0;
        return count;
    }

    /// <summary>Parses only possible continuation lines. Reserved keys survive a flush, so counting them would hide an empty store.</summary>
    private static bool BeginsKey(ReadOnlySpan<byte> line)
    {
        var start = "{\"key\":\""u8;
        var name = line.StartsWith(start) ? line[start.Length..] : [];
        if (name.IndexOf((byte)'"') is > 0 and var end && ReservedKeys.Contains(name[..end]))
            return false;
        return !(line.IndexOf("\"part\":"u8) >= 0 && MapLine.Parse(Encoding.UTF8.GetString(line), out _)?.Part > 1);
    }
}
