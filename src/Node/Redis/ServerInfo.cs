using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using Failover.Core.Store;
using Failover.Node.Hosting;

namespace Failover.Node.Redis;

/// <summary>The server's description of itself: <c>INFO</c> and <c>CONFIG</c>.</summary>
internal sealed class ServerInfo(NodeSettings settings, MapReader map, ClientCounts clients)
{
    /// <summary>
    /// What every node says it is, for each takes writes and brings them to the primary. A client that was told of one master alone
    /// would look for the next one a minute after its death.
    /// </summary>
    public const string Role = "master";

    /// <summary>Clients choose by it what they may use.</summary>
    public const string RedisVersion = "7.2.0";

    private readonly long _started = Stopwatch.GetTimestamp();

    /// <summary>What clients adapt to, and Redis' benchmark prints.</summary>
    private readonly Dictionary<string, string> _configuration = new()
    {
        ["appendonly"] = settings.Replication.Durable ? "yes" : "no",
        ["databases"] = $"{KeyList.Databases}",
        ["maxmemory"] = "0",
        ["maxmemory-policy"] = "noeviction",
        ["notify-keyspace-events"] = "",
        ["port"] = $"{settings.Redis.Port}",
        ["proto-max-bulk-len"] = $"{settings.Http.ValueBytes}",
        ["replica-read-only"] = "no",
        ["save"] = "",
        ["slave-read-only"] = "no",
        ["timeout"] = "0",
    };

    /// <summary>A client made for Sentinel goes on only where it finds one, and any other only where it finds none.</summary>
    public static string ModeFor(RedisClient client) => client.SeesSentinel == true ? "sentinel" : "standalone";

    /// <returns>Null if it is no such command.</returns>
    public Reply? Config(byte[] subcommand, byte[][] args)
    {
        switch (RedisValue.ToWord(subcommand), args)
        {
            case ("GET", [_, ..]):
                var patterns = args.Select(p =>
                    Glob.Parse(Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(p).ToLowerInvariant()))
                );
                return Reply.Map([
                    .. _configuration
                        .Where(setting => patterns.Any(pattern => pattern.Matches(setting.Key)))
                        .SelectMany(setting => new[] { Reply.Bulk(setting.Key), Reply.Bulk(setting.Value) }),
                ]);
            case ("RESETSTAT", []):
                return Reply.Ok;
            case ("SET", [var name, _, ..]):
                return Reply.Error(
                    $"ERR Unknown option or number of arguments for CONFIG SET - '{Encoding.UTF8.GetString(name)}'"
                );
            default:
                return null;
        }
    }

    /// <param name="sections">In capitals; none: all of them.</param>
    public async Task<string> Describe(string[] sections, RedisClient client)
    {
        var text = new StringBuilder();
        var isAll = sections is [] || sections.Intersect(["ALL", "DEFAULT", "EVERYTHING"]).Any();
        foreach (var (section, lines) in Sections(client))
        {
            if (isAll || sections.Contains(section.ToUpperInvariant()))
                Append(text, section, lines);
        }

        if (isAll || sections.Contains("KEYSPACE"))
            Append(text, "Keyspace", await Keyspace(client));
        return text.ToString();
    }

    private static void Append(StringBuilder text, string section, IEnumerable<string> lines) =>
        text.Append(text.Length > 0 ? "\r\n" : "")
            .Append($"# {section}\r\n")
            .AppendJoin("", lines.Select(line => $"{line}\r\n"));

    private IEnumerable<(string Section, string[] Lines)> Sections(RedisClient client)
    {
        var uptime = (long)Stopwatch.GetElapsedTime(_started).TotalSeconds;
        yield return (
            "Server",
            [
                $"redis_version:{RedisVersion}",
                $"redis_mode:{ModeFor(client)}",
                $"os:{RuntimeInformation.OSDescription}",
                "arch_bits:64",
                $"process_id:{Environment.ProcessId}",
                $"run_id:{settings.Node}",
                $"tcp_port:{settings.Redis.Port}",
                $"uptime_in_seconds:{uptime}",
                $"uptime_in_days:{uptime / 86_400}",
                $"failover_version:{NodeVersion.Text}",
            ]
        );
        var (connected, connections, requests) = clients.Read();
        yield return ("Clients", [$"connected_clients:{connected}", "blocked_clients:0"]);
        var memory = GC.GetTotalMemory(false);
        yield return (
            "Memory",
            [
                $"used_memory:{memory}",
                FormattableString.Invariant($"used_memory_human:{memory / 1048576.0:0.00}M"),
                $"used_memory_rss:{Environment.WorkingSet}",
                "maxmemory:0",
                "maxmemory_policy:noeviction",
            ]
        );
        yield return ("Persistence", ["loading:0", $"aof_enabled:{(settings.Replication.Durable ? 1 : 0)}"]);
        yield return (
            "Stats",
            [$"total_connections_received:{connections}", $"total_commands_processed:{requests}", "evicted_keys:0"]
        );
        yield return ("Replication", [$"role:{Role}", "connected_slaves:0"]);
        var used = Environment.CpuUsage;
        yield return (
            "CPU",
            [
                FormattableString.Invariant($"used_cpu_sys:{used.PrivilegedTime.TotalSeconds:F6}"),
                FormattableString.Invariant($"used_cpu_user:{used.UserTime.TotalSeconds:F6}"),
            ]
        );
        yield return ("Cluster", ["cluster_enabled:0"]);
    }

    /// <summary>Clients ask for it to find out whether a server is ready, and must not wait for a primary.</summary>
    /// <remarks>An <c>avg_ttl</c> of 0 is Redis' way to say that it has no estimate.</remarks>
    private async Task<string[]> Keyspace(RedisClient client)
    {
        var lines = new List<string>();
        try
        {
            for (var i = 0; i < KeyList.Databases; i++)
            {
                if (await map.Count(i, client, isStale: true) is (> 0 and var keys, var mortals))
                    lines.Add($"db{i}:keys={keys},expires={mortals},avg_ttl=0");
            }
        }
        catch (ErrorReplyException)
        {
            // This node holds no data.
        }

        return [.. lines];
    }
}
