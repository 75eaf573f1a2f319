using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Failover.Client.Api;
using Failover.Core.Store;
using StackExchange.Redis;

namespace Failover.Client.Migration;

/// <summary>Reads all keys of a Redis server or cluster as backup lines, without modifying the source.</summary>
internal sealed class RedisSource : IAsyncDisposable
{
    /// <summary>This many keys are read at once, so that the round trip does not limit the speed.</summary>
    private const int KeysAtOnce = 128;

    private readonly ConnectionMultiplexer _redis;
    private readonly List<(IServer Server, int Database, long Keys, bool HasFieldTtls)> _databases = [];

    private RedisSource(ConnectionMultiplexer redis) => _redis = redis;

    /// <summary>The count when the source was opened.</summary>
    public long TotalKeys => _databases.Sum(database => database.Keys);

    public long ReadKeys { get; private set; }

    public static bool IsAddress(string text) =>
        text.StartsWith("redis://", StringComparison.OrdinalIgnoreCase)
        || text.StartsWith("rediss://", StringComparison.OrdinalIgnoreCase);

    /// <param name="password">Used if the address has none.</param>
    /// <param name="target">The id of the formation that receives the keys.</param>
    /// <exception cref="CommandException">The address is malformed, or belongs to the target.</exception>
    /// <exception cref="RedisException">The server is unreachable, or returns an error.</exception>
    public static async Task<RedisSource> OpenAsync(string address, string? password, string? target)
    {
        var (options, only) = Parse(address, password);
        var source = new RedisSource(await ConnectionMultiplexer.ConnectAsync(options));
        try
        {
            foreach (var server in await source.MastersAsync(source._redis.GetServer(options.EndPoints[0]), target))
            {
                // Each line is like "db0:keys=12,expires=0,avg_ttl=0".
                foreach (var (name, counts) in (await server.InfoAsync("keyspace")).SelectMany(section => section))
                {
                    var database = int.Parse(name.AsSpan(2), CultureInfo.InvariantCulture);
                    if (database == (only ?? database))
                        source._databases.Add(
                            (
                                server,
                                database,
                                long.Parse(counts.Split('=', ',')[1], CultureInfo.InvariantCulture),
                                HasFieldTtls(counts)
                            )
                        );
                }
            }

            return source;
        }
        catch
        {
            await source.DisposeAsync();
            throw;
        }
    }

    /// <param name="refuse">Receives each key that cannot be imported, with the reason.</param>
    /// <param name="losesFieldTtls">Receives each hash whose fields have TTLs of their own.</param>
    public async IAsyncEnumerable<MapLine> ReadAsync(
        Action<string, string> refuse,
        Action<string> losesFieldTtls,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        foreach (var (server, database, _, hasFieldTtls) in _databases)
        {
            await foreach (
                var keys in server.KeysAsync(database, pageSize: 1000).Chunk(KeysAtOnce).WithCancellation(cancel)
            )
            {
                var readers = Array.ConvertAll(keys, key =>
                    Lines(server, database, key, refuse, hasFieldTtls ? losesFieldTtls : null)
                        .GetAsyncEnumerator(cancel)
                );
                var started = await Task.WhenAll(readers.Select(reader => reader.MoveNextAsync().AsTask()));
                foreach (var (reader, hasLine) in readers.Zip(started))
                {
                    for (var more = hasLine; more; more = await reader.MoveNextAsync())
                        yield return reader.Current;
                    ReadKeys++;
                }
            }
        }
    }

    public ValueTask DisposeAsync() => _redis.DisposeAsync();

    /// <summary>Redis 7.4 and Valkey 9 count such hashes under different names.</summary>
    private static bool HasFieldTtls(string counts) =>
        counts.Split(',').Any(count => count.Split('=') is ["subexpiry" or "keys_with_volatile_items", not "0"]);

    /// <summary>The library mistakes a cluster for a single server if the user may not list its nodes.</summary>
    private async Task<IServer[]> MastersAsync(IServer first, string? target)
    {
        var fields = (await first.InfoAsync("server")).SelectMany(section => section).ToArray();
        // The import would replace the keys that it is still reading.
        if (fields.Any(field => field.Key == "failover_formation" && field.Value == target))
            throw new CommandException(
                "that is an address of the target formation itself; specify the Redis server to copy from"
            );
        var mode = fields.FirstOrDefault(field => field.Key is "redis_mode" or "server_mode").Value;
        if (mode == "sentinel")
            throw new CommandException("that is the address of a Sentinel; specify the address of its master");
        if (mode != "cluster")
            return [first];

        ClusterNode[] masters;
        try
        {
            masters =
            [
                .. (await first.ClusterNodesAsync())?.Nodes.Where(node => !node.IsReplica && node.Slots.Count > 0)
                    ?? [],
            ];
        }
        catch (RedisServerException refused)
        {
            throw new CommandException(
                $"cannot list the shards of the cluster, so nothing was imported; grant the user +cluster|nodes ({refused.Message})"
            );
        }

        return masters.SelectMany(node => node.Slots).Sum(range => range.To - range.From + 1) == HashSlot.Count
            ? Array.ConvertAll(masters, node =>
                node.IsMyself || node.EndPoint is null ? first : _redis.GetServer(node.EndPoint)
            )
            : throw new CommandException("some slots of the cluster have no master, so nothing was imported");
    }

    private static (ConfigurationOptions Options, int? Database) Parse(string address, string? password)
    {
        var only = 0;
        if (
            !Uri.TryCreate(address, UriKind.Absolute, out var uri)
            || uri is not { Host.Length: > 0, Query: "", Fragment: "" }
            || (uri.AbsolutePath.Length > 1 && !int.TryParse(uri.AbsolutePath[1..], NumberStyles.None, null, out only))
        )
            throw new CommandException(
                "expected redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE], with special characters percent-encoded",
                ExitCode.BadUsage
            );
        var credentials = Array.ConvertAll(uri.UserInfo.Split(':', 2), Uri.UnescapeDataString);
        var options = new ConfigurationOptions
        {
            EndPoints = { { uri.DnsSafeHost, uri.Port < 0 ? 6379 : uri.Port } },
            User = credentials is [not "" and var user, _] ? user : null,
            Password = credentials[^1] is "" ? password : credentials[^1],
            Ssl = uri.Scheme == "rediss",
            Protocol = RedisProtocol.Resp2,
            AllowAdmin = true,
            AbortOnConnectFail = true,
            ConnectRetry = 1,
            AsyncTimeout = 60_000,
            TieBreaker = "",
            ConfigurationChannel = "",
        };
        return (options, uri.AbsolutePath.Length > 1 ? only : null);
    }

    private static async IAsyncEnumerable<MapLine> Lines(
        IServer server,
        int database,
        RedisKey key,
        Action<string, string> refuse,
        Action<string>? losesFieldTtls
    )
    {
        var bytes = (byte[]?)key ?? [];
        var name =
            $"{(database < Databases.Count ? Databases.KeyIn(database, bytes) : new Bytes((byte[])[.. Encoding.ASCII.GetBytes(Databases.PrefixOf(database)), .. bytes]))}";
        if (database >= Databases.Count || bytes is [])
        {
            refuse(name, bytes is [] ? "the key is empty" : $"there are only {Databases.Count} databases");
            yield break;
        }

        var value = new RedisValueReader((command, args) => server.ExecuteAsync(database, command, args), key)
        {
            ChecksFieldTtls = losesFieldTtls is not null,
        };
        var (part, started) = (0, Stopwatch.GetTimestamp());
        if (await Describe() is not var (type, ttl))
            yield break;
        if (value.Parts(type) is not { } parts)
        {
            refuse(name, $"its type is {type}");
            yield break;
        }

        await using var reader = parts.GetAsyncEnumerator();
        for (var hasMore = await Next(); hasMore is true; )
        {
            var json = reader.Current;
            // After a failure the final part is never sent, so the key keeps its old value.
            if ((hasMore = await Next()) is null)
                yield break;
            var isPart = ++part > 1 || hasMore.Value;
            // The TTL of a large value starts with its last part.
            var left =
                isPart && ttl is { } seconds
                    ? Math.Max(0.001, seconds - Stopwatch.GetElapsedTime(started).TotalSeconds)
                    : ttl;
            yield return new MapLine(name, json, left, Type: type, Part: isPart ? part : null)
            {
                HasMore = hasMore.Value,
            };
        }

        if (value.HasFieldTtls)
            losesFieldTtls?.Invoke(name);

        // Fails if the user has no permission to read the key.
        async Task<(string Type, double? Ttl)?> Describe()
        {
            try
            {
                return await value.DescribeAsync();
            }
            catch (RedisServerException error)
            {
                refuse(name, error.Message);
                return null;
            }
        }

        // Fails if the key was replaced or deleted meanwhile, or the user has no permission to read its type.
        async Task<bool?> Next()
        {
            try
            {
                return await reader.MoveNextAsync();
            }
            catch (RedisServerException error)
            {
                refuse(name, error.Message);
                return null;
            }
        }
    }
}
