using System.Diagnostics;
using System.Net;
using Failover.Testing;

namespace Failover.EndToEnd.Queues;

[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class MigrationTests
{
    [InstalledFact("redis-server", "/usr/bin/redis-server")]
    public async Task A_Redis_is_imported_whole_and_survives_a_restart_and_a_backup()
    {
        await using var formation = await LocalFormation.Start("--set", "failover.replication.snapshot-after=64KiB");
        var port = FreePort.Take();
        using var process = Process.Start(
            new ProcessStartInfo(
                "redis-server",
                $"--port {port} --bind 127.0.0.1 --save \"\" --databases 20 --requirepass p@ss"
            )
            {
                RedirectStandardOutput = true,
            }
        )!;
        try
        {
            while (
                await process.StandardOutput.ReadLineAsync() is { } line
                && !line.Contains("Ready to accept", StringComparison.Ordinal)
            ) { }
            await Import(formation, port);
        }
        finally
        {
            process.Kill();
        }

        var imported = await Collections.Describe(formation, Entry);
        (await formation.Run("down")).Succeeded();
        await formation.Up();
        Assert.Equal(imported, await Collections.Describe(formation, Entry));
        Assert.Contains(formation.Nodes, node =>
            Directory.GetFiles(Path.Combine(formation.Directory, node.Name), "*.snapshot", SearchOption.AllDirectories)
                is [_, ..]
        );

        var backup = Path.Combine(formation.Directory, "backup.jsonl");
        (await formation.Run("export", backup)).Succeeded();
        using (var node = await Collections.Connect(formation, Entry))
            Assert.Equal("+OK", node.Ask("FLUSHALL"));
        (await formation.Run("import", backup)).Succeeded();
        Assert.Equal(imported, await Collections.Describe(formation, Entry));
    }

    private static async Task Import(LocalFormation formation, int port)
    {
        using var redis = await RedisConversation.With(new IPEndPoint(IPAddress.Loopback, port));
        using var node = await Collections.Connect(formation, Entry);
        redis.Ask("AUTH", "p@ss");
        node.Ask("FLUSHALL");
        Collections.Fill(redis);
        var expected = Collections.Describe(redis);
        redis.Ask("SET", "", "x");
        redis.Ask("SETRANGE", "huge", "2000000", "x");
        redis.Ask("RPUSH", "huge-element", "small", new string('x', 9 << 20), "small");
        foreach (var database in (string[])["17", "3"])
        {
            redis.Ask("SELECT", database);
            redis.Ask("SET", "\u00ff", database);
        }

        var denied = await formation.Run("import", $"redis://:guess@127.0.0.1:{port}");
        var run = await formation.Run("import", $"redis://:p%40ss@127.0.0.1:{port}");

        redis.Ask("ACL", "SETUSER", "limited", "on", ">secret", "allkeys", "allchannels", "+@all", "-get");
        var limited = await formation.Run("import", $"redis://limited:secret@127.0.0.1:{port}/3");

        Assert.Equal((1, "imported 0 keys"), (limited.ExitCode, limited.Output.Trim()));
        Assert.Contains("of database 3: NOPERM", limited.Error, StringComparison.Ordinal);
        Assert.Equal((1, ""), (denied.ExitCode, denied.Output));
        Assert.Equal($"failover: cannot read 127.0.0.1:{port}: the password is missing or wrong", denied.Error.Trim());
        Assert.Equal((1, "imported 8 keys"), (run.ExitCode, run.Output.Trim()));
        Assert.All(
            [
                "importing 12 keys",
                "key \"\": the key is empty",
                "key \"huge\": ",
                "key \"huge-element\": ",
                "of database 17: ",
                "4 keys could not",
            ],
            (string text) => Assert.Contains(text, run.Error, StringComparison.Ordinal)
        );

        // Redis before 7.2 describes a stream's consumers with fewer fields.
        Assert.Equal(expected.Select(WithoutActiveTime), Collections.Describe(node).Select(WithoutActiveTime));
        Assert.Equal([":7", "+OK", "$1|3"], [node.Ask("DBSIZE"), node.Ask("SELECT", "3"), node.Ask("GET", "\u00ff")]);

        static string WithoutActiveTime(string reply) =>
            reply
                .Replace("$11|active-time||", "", StringComparison.Ordinal)
                .Replace("*10|$4|name", "*8|$4|name", StringComparison.Ordinal);
    }
}
