using System.Net;
using System.Text.Json;

namespace Failover.EndToEnd.Execution;

/// <summary>Two data nodes with three partitions, and the heap that .NET uses in a container of 512 MiB.</summary>
[CollectionDefinition(Name)]
public sealed class SmallHeapFormation : IAsyncLifetime, ICollectionFixture<SmallHeapFormation>
{
    public const string Name = "small heap";
    private const string HeapLimit = "DOTNET_GCHeapHardLimit";

    /// <summary>A hash tag for each partition.</summary>
    public static readonly string[] Tags = ["{b}", "{c}", "{a}"];

    public static IEnumerable<int> Partitions => Enumerable.Range(0, Tags.Length);

    public LocalFormation Formation { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        // It stays set for restarts. Collections run one at a time.
        Environment.SetEnvironmentVariable(HeapLimit, $"0x{384 << 20:x}");
        Formation = await LocalFormation.Start(
            "--partitions",
            $"{Tags.Length}",
            "--set",
            "failover.limits.script-time=1 s"
        );
    }

    public async ValueTask DisposeAsync()
    {
        Environment.SetEnvironmentVariable(HeapLimit, null);
        await Formation.DisposeAsync();
    }

    /// <summary>Starts stopped nodes, and waits until every partition is in sync.</summary>
    public async Task<JsonElement> Whole()
    {
        await Formation.Whole(MaxWait);
        return await Formation.Until(
            Entry,
            c => Partitions.All(p => c.Serves(p) && c.InSync(p).Length == 2),
            "all partitions are in sync",
            MaxWait
        );
    }

    internal Task<RedisConversation> Connect(string? node) =>
        RedisConversation.With(IPEndPoint.Parse(Formation.Node(node!).Redis));
}
