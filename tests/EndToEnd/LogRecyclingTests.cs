using System.Text;
using StackExchange.Redis;

namespace Failover.EndToEnd;

/// <summary>Release 0.3.0 cannot read a recycled segment, so none may exist while a rollback to it is possible.</summary>
[Trait("Tier", "Slow")]
public sealed class LogRecyclingTests
{
    private const int Keys = 4;
    private static readonly string[] DataNodes = ["app1", "app2"];

    private int _writes;

    [Fact]
    public async Task Segments_are_recycled_only_after_the_upgrade_and_survive_the_kill_of_both_replicas()
    {
        await using var formation = await StoredRelease.Start("0.3.0", "--set", "failover.upgrade=manual");
        await formation.Whole(Patience);
        await using var redis = await ConnectionMultiplexer.ConnectAsync(formation.Node(Entry).Redis);
        var database = redis.GetDatabase();

        await WriteSegments(database, 4);
        Assert.Equal(["FOVRLOG6", "FOVRLOG6"], NewestSegments(formation));

        (await formation.Run("upgrade")).Succeeded();
        await Until(
            async () =>
            {
                await WriteSegments(database, 1);
                return NewestSegments(formation) is ["FOVRLOG7", "FOVRLOG7"];
            },
            "both logs end with a recycled segment"
        );

        Array.ForEach(DataNodes, formation.Kill);
        await formation.StartNodes(DataNodes);
        await formation.Whole(Patience);

        for (var write = _writes - Keys; write < _writes; write++)
            Assert.Equal(ValueOf(write), await database.StringGetAsync(KeyOf(write)));
        Assert.All(DataNodes, node => Assert.DoesNotMatch("(set|moved) aside", formation.LogOf(node)));
    }

    private static string KeyOf(int write) => $"recycled-{write % Keys}";

    private static string ValueOf(int write) => $"{write}".PadRight(256 << 10, 'x');

    private static string[] NewestSegments(LocalFormation formation) =>
        [
            .. DataNodes
                .Select(node => Directory.GetFiles(Path.Combine(formation.Directory, node, "store"), "*.segment").Max())
                .Select(path => Encoding.ASCII.GetString(File.ReadAllBytes(path!), 0, 8)),
        ];

    private async Task WriteSegments(IDatabase database, int count)
    {
        for (var end = _writes + (count * 64); _writes < end; _writes++)
            await database.StringSetAsync(KeyOf(_writes), ValueOf(_writes));
    }
}
