using System.Diagnostics;
using System.Net;
using Failover.Bench.SideBySide.Contestants;
using Failover.Fixtures;
using Failover.Formation;
using static Failover.Bench.SideBySide.Workloads.CommandTemplates;

namespace Failover.Bench.SideBySide.Workloads;

/// <summary>Times operations that reach many subscribers or read all keys, and the command-line tools, beside Redis on disk.</summary>
internal sealed class BulkTable(int rounds, CancellationToken stop)
{
    private const int Keys = 2_000_000;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);
    private static readonly string RedisCli = Path.Join(
        Path.GetDirectoryName(Environment.GetEnvironmentVariable("REDIS_SERVER")),
        "redis-cli"
    );

    public async Task Print()
    {
        await using var ours = new Ours(speaksRedis: true);
        await using var redis = new RedisPair(RedisPair.Always);
        var primary = await ours.Start(stop);
        var (ourPort, theirPort) = (ours.Port(primary), redis.Port(await redis.Start(stop)));
        Console.WriteLine($"\nBulk, {rounds} rounds, {await redis.Version(stop)}\n");
        Console.WriteLine("| operation | ours | Redis | ratio of the rates |\n| :--- | ---: | ---: | ---: |");
        await ComparePublishing(ourPort, theirPort, subscribers: 100, pipelines: 300, depth: 10);
        await ComparePublishing(ourPort, theirPort, subscribers: 1_000, pipelines: 50, depth: 1);

        using var us = await RedisConversation.With(new IPEndPoint(IPAddress.Loopback, ourPort));
        using var them = await RedisConversation.With(new IPEndPoint(IPAddress.Loopback, theirPort));
        await Send(Each(Keys, "SET key:# @100").Concat(Each(100, "SET config/# @100")), us, them);
        await Compare(
            "`KEYS`, 100 matches",
            () => us.AskValues("KEYS", "config/*"),
            () => them.AskValues("KEYS", "config/*")
        );
        await CompareTools(ours.Http(primary), theirPort);
    }

    private async Task ComparePublishing(int ourPort, int theirPort, int subscribers, int pipelines, int depth)
    {
        using var us = new PubSubLoad(ourPort, subscribers);
        using var them = new PubSubLoad(theirPort, subscribers);
        await Compare(
            $"{pipelines * depth:N0} `PUBLISH` to {subscribers:N0} subscribers, in pipelines of {depth}",
            () => us.Publish(pipelines, depth),
            () => them.Publish(pipelines, depth)
        );
    }

    private async Task CompareTools(string endpoint, int theirPort)
    {
        var folder = Directory.CreateTempSubdirectory("failover-bulk-");
        try
        {
            var (backup, commands) = (Path.Join(folder.FullName, "map.jsonl"), Path.Join(folder.FullName, "map.resp"));
            await Compare(
                "`failover get` / `redis-cli get`",
                () => OurTool("get", "key:1"),
                () => TheirTool("get key:1")
            );
            await Compare(
                "`failover export` / `redis-cli --rdb`",
                () => OurTool("export", backup, "--force"),
                () => TheirTool("--rdb \"$2\"", Path.Join(folder.FullName, "map.rdb"))
            );
            foreach (var some in Each(Keys, "SET key:# @100").Chunk(10_000))
                await File.AppendAllBytesAsync(commands, RedisConversation.Encode(some), stop);
            await Compare(
                "`failover import` / `redis-cli --pipe`",
                () => OurTool("import", backup),
                () => TheirTool("--pipe <\"$2\"", commands)
            );
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        Task OurTool(params string[] words) => Run(CommandLine.Executable, [.. words, "--endpoint", endpoint]);

        Task TheirTool(string words, string file = "") =>
            Run("sh", ["-c", $"exec \"$0\" -p \"$1\" {words}", RedisCli, $"{theirPort}", file]);
    }

    private static async Task Run(string program, string[] arguments) =>
        (await CommandLine.Run(program, arguments, Timeout)).Succeeded();

    private async Task Compare(string name, Func<Task> ours, Func<Task> theirs)
    {
        var times = new List<(double Ours, double Theirs)>();
        while (times.Count < rounds)
            times.Add((await Time(ours), await Time(theirs)));
        var (a, b) = (Quantile.Of(times.Select(t => t.Ours), 0.5), Quantile.Of(times.Select(t => t.Theirs), 0.5));
        Console.WriteLine($"| {name} | {a:N0} ms | {b:N0} ms | {b / a:0.00} |");
    }

    private async Task<double> Time(Func<Task> operation)
    {
        stop.ThrowIfCancellationRequested();
        var started = Stopwatch.GetTimestamp();
        await operation();
        return Stopwatch.GetElapsedTime(started).TotalMilliseconds;
    }
}
