using System.Runtime.CompilerServices;
using Failover.Core;
using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Redis.Commands;
using Failover.Redis.Execution;

namespace Failover.Redis.Tests;

/// <summary>Compares the size that the store counts with the heap that it takes. Nothing else may allocate meanwhile.</summary>
[Collection(nameof(AccountingTests))]
[CollectionDefinition(nameof(AccountingTests), DisableParallelization = true)]
public sealed class AccountingTests(ITestOutputHelper output)
{
    private const int Types = 6;

    /// <summary>An empty table, and what the test runner may allocate between two measurements.</summary>
    private const int Noise = 8 << 10;

    private static readonly RedisLimits Limits = new(1024, 1 << 20, 8 << 20, new(new(1L << 32)))
    {
        ScriptTime = TimeSpan.FromMinutes(1),
    };

    /// <summary>Each type alone, where no other can hide its error, and all together; each with few and with many keys.</summary>
    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, 3 * (Types + 1))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void The_counted_size_is_at_most_a_quarter_below_the_heap(int seed)
    {
        var history = new History(seed);

        // The share of commands that add: the data grows, churns, shrinks to a rest, and grows again.
        foreach (var adds in (double[])[1, 0.5, 0.03, 0.9])
        {
            history.Advance(adds);
            Compare($"{adds} adds", history.Replay);
        }

        Assert.InRange(Compare("reloaded", history.Reload), 10 * Noise, long.MaxValue);
    }

    /// <returns>The heap that the map takes.</returns>
    private long Compare(string phase, Func<ReplicatedMap> build)
    {
        // The runtime's pools free memory at times of their own, which the median leaves out.
        var (counted, used) = Enumerable.Range(0, 3).Select(_ => Weigh(build)).OrderBy(w => w.Used).ElementAt(1);
        output.WriteLine($"{phase}: counted {counted}, heap {used}, ratio {(double)counted / used:0.00}");
        Assert.True(counted >= 0.75 * (used - Noise), $"{phase}: {counted} bytes are counted, and {used} are used");
        return used;
    }

    private static (long Counted, long Used) Weigh(Func<ReplicatedMap> build)
    {
        var (counted, with) = WithMap(build);
        return (counted, with - GC.GetTotalMemory(forceFullCollection: true));
    }

    /// <summary>A method of its own, so that nothing refers to the map afterwards.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (long Counted, long Heap) WithMap(Func<ReplicatedMap> build)
    {
        var map = build();
        var heap = GC.GetTotalMemory(forceFullCollection: true);
        return (map.Size, heap);
    }

    /// <summary>Random commands and their log. Each state is built from the log alone, so no two share memory.</summary>
    private sealed class History
    {
        private const int Members = 8;

        private readonly Random _random;
        private readonly int _type;
        private readonly int _keys;
        private readonly int _maxLength;
        private readonly ReplicatedMap _map = new();
        private readonly Batch _batch = new();
        private readonly RedisExecutor _executor = new(Limits) { IsDetached = true };
        private readonly List<LogEntry> _log = [];
        private readonly List<(int Type, string Key, string[] Members)> _added = [];
        private long _time = TimeSpan.TicksPerSecond;
        private int _number;

        public History(int seed)
        {
            _random = new Random(seed);
            (var shape, _type) = Math.DivRem(seed, Types + 1);
            _keys = ((int[])[2, 100, 5_000])[shape];
            _maxLength = ((int[])[4, 200, 3_000])[(shape + _type) % 3];
        }

        public void Advance(double adds)
        {
            for (var i = Math.Min(2_500, 500_000 / _maxLength); i > 0; i--)
                Run(_random.NextDouble() < adds || _added is [] ? Add() : Change());
        }

        public ReplicatedMap Replay()
        {
            var replica = new ReplicatedMap();
            foreach (var entry in _log)
                replica.Apply(entry.Command, entry.Sequence);
            return replica;
        }

        public ReplicatedMap Reload()
        {
            var loaded = new StoredMap();
            foreach (var chunk in MapCodec.Encode(_map.Entries, 32 << 10))
                MapCodec.Load(loaded, chunk);
            return new ReplicatedMap(loaded);
        }

        private string Text() => new('v', _random.Next(_maxLength));

        private string[] Add()
        {
            var type = _type < Types ? _type : _random.Next(Types);
            var key = $"{type}:{_random.Next(_keys)}";
            string[] names = [.. Enumerable.Range(0, type == 5 ? 1 : Members).Select(_ => $"{++_number}")];
            names = type is 3 or 4 ? [.. names.Select(name => name + Text())] : names;
            _added.Add((type, key, names));
            return type switch
            {
                0 => ["MSET", .. names.SelectMany(name => new[] { name, Text() })],
                1 => ["HSET", key, .. names.SelectMany(name => new[] { name, Text() })],
                2 => ["RPUSH", key, .. names.Select(name => name + Text())],
                3 => ["SADD", key, .. names],
                4 => ["ZADD", key, .. names.SelectMany(name => new[] { $"{_random.Next()}", name })],
                _ =>
                [
                    "XADD",
                    key,
                    names[0],
                    .. Enumerable.Range(0, Members).SelectMany(_ => new[] { "field", Text() }),
                ],
            };
        }

        private string[] Change()
        {
            var index = _random.Next(_added.Count);
            var (type, key, names) = _added[index];
            key = type == 0 ? names[0] : key;
            switch (_random.Next(_keys > 2 ? 40 : 2_000))
            {
                case 0:
                    return ["COPY", key, $"copy:{_random.Next(3)}", "REPLACE"];
                case 1 when _keys > 2:
                    return ["PEXPIRE", key, "50"];
                case 2 or 3 when type == 0:
                    return ["APPEND", key, Text()];
                case 2 when type == 5:
                    return ["XGROUP", "CREATE", key, "group", "0"];
                case 3 or 4 when type == 5:
                    return ["XREADGROUP", "GROUP", "group", "consumer", "STREAMS", key, ">"];
            }

            _added.RemoveAt(index);
            return type switch
            {
                0 => ["DEL", .. names],
                1 => ["HDEL", key, .. names],
                2 => [_random.Next(2) == 0 ? "LPOP" : "RPOP", key, $"{Members}"],
                3 => ["SREM", key, .. names],
                4 => ["ZREM", key, .. names],
                _ => ["XDEL", key, .. names],
            };
        }

        private void Run(string[] words)
        {
            _batch.Open(_map.Entries, _time += TimeSpan.TicksPerMillisecond, new Position(new(1), _log.Count + 1), 0);
            var unit = new CommandUnit(UnitKind.Command).Encode([.. words.Select(word => new Bytes(word))]);
            foreach (var key in _map.Entries.FindExpired(_time, budget: 100))
                _batch.Keys.Reclaim(key);
            _batch.Run(new Command.Execute(unit, IsReadOnly: false), session: null, _executor);
            foreach (var entry in _batch.Entries)
                _map.Apply(entry.Command, entry.Sequence);
            _log.AddRange(_batch.Entries);
        }
    }
}
