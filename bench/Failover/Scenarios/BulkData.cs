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
        formation.Node((await formation.Whole(Stage.Patience)).Primary()!);

    public static string Resident(RunningNode node)
    {
        using var process = Process.GetProcessById(node.Pid!.Value);
        return $"{process.WorkingSet64 / 1_000_000} MB";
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
