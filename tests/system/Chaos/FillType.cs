namespace Failover.Chaos;

/// <summary>How <see cref="Fill"/> stores a batch of elements in one data type, and removes it again.</summary>
/// <param name="Add">From a key, the batch's number and its elements.</param>
/// <param name="Removed">How many elements a reply to <paramref name="Remove"/> reports.</param>
internal sealed record FillType(
    string Name,
    Func<string, int, string[], string[]> Add,
    Func<string, int, string[], string[]> Remove,
    Func<string?[], int> Removed
)
{
    public const int ElementsPerBatch = 20;

    public static ImmutableArray<FillType> All { get; } =
    [
        new(
            "string",
            (key, _, elements) => ["MSET", .. elements.SelectMany(element => new[] { key + element, "v" })],
            (key, _, elements) => ["DEL", .. elements.Select(element => key + element)],
            Count
        ),
        new("hash", (key, _, elements) => ["HSET", key, .. Fields(elements)], Removal("HDEL"), Count),
        new(
            "list",
            (key, _, elements) => ["RPUSH", key, .. elements],
            (key, _, elements) => ["LPOP", key, $"{elements.Length}"],
            reply => reply.Count(element => element is not null)
        ),
        new("set", (key, _, elements) => ["SADD", key, .. elements], Removal("SREM"), Count),
        new(
            "zset",
            (key, batch, elements) => ["ZADD", key, .. elements.SelectMany(element => new[] { $"{batch}", element })],
            Removal("ZREM"),
            Count
        ),
        new(
            "stream",
            (key, batch, elements) => ["XADD", key, $"{batch}-1", .. Fields(elements)],
            (key, batch, _) => ["XDEL", key, $"{batch}-1"],
            reply => Count(reply) * ElementsPerBatch
        ),
    ];

    private static IEnumerable<string> Fields(string[] names) => names.SelectMany(name => new[] { name, "v" });

    private static Func<string, int, string[], string[]> Removal(string command) =>
        (key, _, elements) => [command, key, .. elements];

    private static int Count(string?[] reply) =>
        int.Parse(reply[0]!, System.Globalization.CultureInfo.InvariantCulture);
}
