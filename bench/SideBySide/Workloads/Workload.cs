namespace Failover.Bench.SideBySide.Workloads;

/// <summary>Traffic that applications send to Redis.</summary>
/// <param name="Operation">The commands of one operation on the key with a given number.</param>
internal sealed record Workload(string Name, Func<int, string[][]> Operation)
{
    private const string Limiter =
        "local n=redis.call('incr',KEYS[1]) if n==1 then redis.call('pexpire',KEYS[1],60000) end return n";
    private const string Unlock =
        "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('del',KEYS[1]) end return 0";

    private static readonly string Value = new('v', 100);

    /// <summary>The order matters: GET reads the keys that SET wrote.</summary>
    public static IReadOnlyList<Workload> All { get; } =
    [
        new("SET", Set),
        new("SET, pipelines of 32", Set) { Depth = 32 },
        new("GET", Get) { Writes = false },
        new("GET, pipelines of 32", Get) { Writes = false, Depth = 32 },
        new("session: HSET + EXPIRE", Session),
        new("session, one shared connection", Session) { Connections = 1, Depth = 32 },
        new("lock: SET NX + script", n => [
                ["SET", $"l{n}", "me", "NX", "PX", "9000"],
                ["EVAL", Unlock, "1", $"l{n}", "me"],
            ]),
        new("limiter script, one key", _ => [
                ["EVAL", Limiter, "1", "r"],
            ]) { Keys = 1 },
        new("MULTI INCR EXPIRE, one key", _ => [
                ["MULTI"],
                ["INCR", "m"],
                ["EXPIRE", "m", "60"],
                ["EXEC"],
            ]) { Keys = 1 },
        new("queue: LPUSH + RPOP", _ => [
                ["LPUSH", "q", Value],
                ["RPOP", "q"],
            ]) { Keys = 1 },
        new("HSET, a hash of 5,000 fields", n => [
                ["HSET", "big", $"f{n % 5000}", $"{Value}{n}"],
            ]),
        new("SET at a standby", Set) { IsAtStandby = true },
        new("GET at a standby", Get) { Writes = false, IsAtStandby = true },
    ];

    public static IReadOnlyList<Workload> WithTls { get; } =
    [
        new("SET", Set),
        new("SET, one shared connection", Set) { Connections = 1, Depth = 32 },
        new("GET", Get) { Writes = false },
    ];

    public static IReadOnlyList<Workload> WithPartitions { get; } =
    [
        new("SET", Set),
        new("SET, 4 pipelines of 100", Set) { Connections = 4, Depth = 100 },
        new("INCR, 4 pipelines of 100", n => [
                ["INCR", $"n{n}"],
            ]) { Connections = 4, Depth = 100 },
        new("HSET + EXPIRE, 1 pipeline of 100", Session) { Connections = 1, Depth = 100 },
        new("GET, 4 pipelines of 100", Get)
        {
            Writes = false,
            Connections = 4,
            Depth = 100,
        },
    ];

    /// <summary>Our clients connect to a node that forwards their requests. Those of Redis still connect to its primary.</summary>
    public bool IsAtStandby { get; init; }

    public int Connections { get; init; } = 16;

    /// <summary>The operations that a connection sends before it waits for their replies.</summary>
    public int Depth { get; init; } = 1;

    public int Keys { get; init; } = 10_000;
    public bool Writes { get; init; } = true;

    private static string[][] Set(int n) =>
        [
            ["SET", $"k{n}", Value],
        ];

    private static string[][] Get(int n) =>
        [
            ["GET", $"k{n}"],
        ];

    private static string[][] Session(int n) =>
        [
            ["HSET", $"s{n}", "data", Value, "at", $"{n}"],
            ["EXPIRE", $"s{n}", "1200"],
        ];
}
