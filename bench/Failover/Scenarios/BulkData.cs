using System.Diagnostics;
using Failover.Formation;
using StackExchange.Redis;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>The data that a scenario loads first: <c>--keys N</c> with values of <c>--value-bytes N</c>.</summary>
internal sealed record BulkData(int Keys, int ValueBytes)
{
    private const int KeysPerCommand = 1_000;

    public static BulkData Of(Order order, int keys, int valueBytes) =>
        new(order.Keys ?? keys, order.ValueBytes ?? valueBytes);

    public static Task<ConnectionMultiplexer> Connect(RunningNode node) =>
        ConnectionMultiplexer.ConnectAsync($"{node.Redis},allowAdmin=true,syncTimeout=60000");

    public static async Task<RunningNode> Primary(LocalFormation formation) =>
        formation.Node((await formation.Whole(Stage.Timeout)).Primary()!);

    public static string Resident(RunningNode node)
    {
        using var process = Process.GetProcessById(node.Pid!.Value);
        return $"{process.WorkingSet64 / 1_000_000} MB";
    }

    public static async Task Read(LocalFormation formation, RunningNode node, string path)
    {
        await using var body = await formation.Http.GetStreamAsync($"{node.Http}{path}");
        await body.CopyToAsync(Stream.Null);
    }

    /// <summary>Grows the log until the node starts a snapshot, then waits for it to finish.</summary>
    public static async Task Snapshot(LocalFormation formation, RunningNode node)
    {
        await using var redis = await Connect(node);
        var directory = Path.Combine(formation.Directory, node.Name, "store");
        var existing = Directory.GetFiles(directory, "*.snapshot");
        var filler = new string('x', 16_000);
        using var timeout = new CancellationTokenSource(Stage.Timeout * 5);
        while (!Directory.GetFiles(directory, "*.snapshot").Except(existing).Any())
        {
            timeout.Token.ThrowIfCancellationRequested();
            if (Directory.GetFiles(directory, "*.snapshot.tmp") is [])
                await redis.GetDatabase().StringSetAsync("filler", filler);
            else
                await Task.Delay(10);
        }
    }

    public async Task Load(RunningNode node)
    {
        await using var redis = await Connect(node);
        foreach (var chunk in Enumerable.Range(0, Keys).Chunk(KeysPerCommand))
            await redis
                .GetDatabase()
                .StringSetAsync([
                    .. chunk.Select(i => new KeyValuePair<RedisKey, RedisValue>(
                        $"key-{i}",
                        $"value {i}".PadRight(ValueBytes, 'x')
                    )),
                ]);
    }
}
