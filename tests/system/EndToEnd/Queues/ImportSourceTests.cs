using System.Diagnostics;
using System.Net;
using Failover.Testing;

namespace Failover.EndToEnd.Queues;

[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class ImportSourceTests
{
    [RecentRedisFact]
    public async Task A_cluster_is_imported_once_and_lost_TTLs_and_forbidden_keys_are_reported()
    {
        await using var formation = await LocalFormation.Start();
        var (port, bus) = (FreePort.Take(), FreePort.Take());
        using var process = Process.Start(
            new ProcessStartInfo(
                RecentRedisFactAttribute.Program,
                $"--port {port} --bind 127.0.0.1 --save \"\" --cluster-enabled yes --cluster-port {bus} --cluster-announce-ip 127.0.0.1"
            )
            {
                RedirectStandardOutput = true,
                WorkingDirectory = formation.Directory,
            }
        )!;
        try
        {
            await Until("Ready to accept");
            using var redis = await RedisConversation.With(new IPEndPoint(IPAddress.Loopback, port));
            redis.Ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await Until("Cluster state changed: ok");
            redis.Ask("SET", "app:1", "v");
            redis.Ask("HSET", "other:1", "permanent", "v", "expiring", "v");
            redis.Ask("HEXPIRE", "other:1", "600", "FIELDS", "1", "expiring");
            redis.Ask("ACL SETUSER reader on >pw ~* &* +@read +@connection +info".Split(' '));
            redis.Ask("ACL SETUSER app on >pw ~app:* &* +@all".Split(' '));

            var whole = await formation.Run("import", $"redis://localhost:{port}");
            Assert.Contains("imported 2 keys", whole.Output, StringComparison.Ordinal);
            Assert.Contains("the fields of key \"other:1\" will not expire", whole.Error, StringComparison.Ordinal);

            var blind = await formation.Run("import", $"redis://reader:pw@127.0.0.1:{port}");
            Assert.Contains("+cluster|nodes", blind.Error, StringComparison.Ordinal);

            var partial = await formation.Run("import", $"redis://app:pw@127.0.0.1:{port}");
            Assert.Contains("imported 1 key", partial.Output, StringComparison.Ordinal);
            Assert.Contains("skipped key \"other:1\"", partial.Error, StringComparison.Ordinal);
            Assert.Equal((1, 1, 1), (whole.ExitCode, blind.ExitCode, partial.ExitCode));
        }
        finally
        {
            process.Kill();
        }

        async Task Until(string logged)
        {
            while (
                await process.StandardOutput.ReadLineAsync() is { } line
                && !line.Contains(logged, StringComparison.Ordinal)
            ) { }
        }
    }
}
