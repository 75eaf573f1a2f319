namespace Failover.Redis.Tests.Differential;

public sealed class BitmapTests(RedisAndNode servers) : IClassFixture<RedisAndNode>, IDisposable
{
    private readonly List<IDisposable> _used = [];

    public void Dispose() => _used.ForEach(used => used.Dispose());

    [RealRedisTheory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Random_bit_commands_are_answered_as_by_Redis(int seed)
    {
        var (redis, node) = await servers.Both(_used);
        var random = new Random(seed);
        for (var i = 0; i < 3_000; i++)
        {
            var request = random.Next(9) switch
            {
                0 => $"SETBIT {Key()} {random.Next(90)} {random.Next(2)}",
                1 => $"GETBIT {Key()} {random.Next(200)}",
                2 => $"BITCOUNT {Key()} {Any("", $"{Index()} {Index()} {Any("", "BIT", "BYTE")}")}",
                3 => $"BITPOS {Key()} {random.Next(2)} {Any("", Index(), $"{Index()} {Index()} {Any("", "BIT")}")}",
                4 => $"BITOP {Any($"NOT {Key()}", $"{Any("AND", "OR", "XOR")} {Key()} {Key()}")} {Key()}",
                5 => $"{Any("DEL", "GET", "GET")} {Key()}",
                _ => $"BITFIELD {Key()} {Field()} OVERFLOW {Any("WRAP", "SAT", "FAIL")} {Field()} {Field()}",
            };
            Assert.Equal((request, redis.Say($"{request}\r\n")), (request, node.Say($"{request}\r\n")));
        }

        string Any(params string[] choices) => choices[random.Next(choices.Length)];
        string Key() => Any("a", "b", "c");
        string Index() => $"{random.Next(-30, 30)}";
        string Place() =>
            $"{Any("u1", "u8", "u16", "u63", "i1", "i5", "i32", "i64")} {Any($"{random.Next(40)}", "#1")}";
        string Number() => Any($"{random.Next(-300, 300)}", $"{random.NextInt64() >> random.Next(2, 60)}");
        string Field() => Any($"GET {Place()}", $"{Any("SET", "INCRBY")} {Place()} {Number()}");
    }

    /// <summary>The strings span several chunks, and the offsets gather around their boundaries.</summary>
    [RealRedisTheory]
    [InlineData(1)]
    public async Task Random_commands_on_large_strings_are_answered_as_by_Redis(int seed)
    {
        var (redis, node) = await servers.Both(_used);
        var random = new Random(seed);
        for (var i = 0; i < 1_500; i++)
        {
            var request = random.Next(12) switch
            {
                0 => $"SETBIT {Key()} {Bit()} {random.Next(2)}",
                1 => $"BITFIELD {Key()} INCRBY i64 {Bit()} {random.NextInt64()} GET u13 {Bit()}",
                2 => $"BITCOUNT {Key()} {Any("", $"{Byte()} {Byte()}", $"{Bit()} {Bit()} BIT")}",
                3 => $"BITPOS {Key()} {random.Next(2)} {Any("", $"{Byte()}", $"{Bit()} {Bit()} BIT")}",
                4 => $"BITOP {Any($"NOT {Key()}", $"{Any("AND", "OR", "XOR")} {Key()} {Key()}")} {Key()}",
                5 or 6 => $"SETRANGE {Key()} {Byte()} {Text()}",
                7 => $"GETRANGE {Key()} {Byte()} {Byte()}",
                8 => $"APPEND {Key()} {Text()}",
                9 => $"{Any("COPY a b REPLACE", "RENAME b c", $"SET {Key()} {Text()} GET")}",
                10 => $"EVAL \"return redis.call('get', KEYS[1])\" 1 {Key()}",
                _ => $"{Any("GETDEL", "GET", "STRLEN", "MGET a")} {Key()}",
            };
            Assert.Equal((request, redis.Say($"{request}\r\n")), (request, node.Say($"{request}\r\n")));
        }

        string Any(params string[] choices) => choices[random.Next(choices.Length)];
        string Key() => Any("a", "b", "c");
        string Text() => new((char)random.Next('a', 'z'), 1 + random.Next(random.Next(2) == 0 ? 9 : 9_000));
        int Byte() => Math.Max(0, (2_048 * random.Next(10)) + random.Next(-9, 9));
        int Bit() => (8 * Byte()) + random.Next(8);
    }
}
