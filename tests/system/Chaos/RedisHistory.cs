using System.Collections.Concurrent;
using System.Diagnostics;
using Failover.Linearizability;
using static Failover.Linearizability.Access;

namespace Failover.Chaos;

/// <summary>Redis clients that send random pipelines on shared keys, and record them for the history checker.</summary>
internal sealed class RedisHistory : IWorkload
{
    /// <summary>All clients move on to new keys after this many pipelines, which bounds the checker's search.</summary>
    private const int PipelinesPerGroup = 100;

    private const string Swap =
        "local old = redis.call('mget', KEYS[1], KEYS[2]) redis.call('set', KEYS[1], ARGV[1]) return {old, redis.call('incr', KEYS[3])}";
    private const string Acquire =
        "local held = redis.call('get', KEYS[1]) if not held then redis.call('set', KEYS[1], ARGV[1], 'px', ARGV[2]) end return held";

    /// <summary>A failover sets the replicated clock back against real time by the delay of one message, on a busy machine.</summary>
    private static readonly TimeSpan Lateness = TimeSpan.FromMilliseconds(250);

    private readonly string _run = Guid.NewGuid().ToString("N")[..6];
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ConcurrentQueue<Operation> _history = new();
    private readonly Signal _changed = new();
    private readonly Task[] _clients;
    private volatile bool _stops;
    private long _pipelines;
    private int _answered;

    /// <param name="Commands">Only the reply to the last one is recorded.</param>
    /// <param name="Explain">Receives that reply flattened, or null if there was none.</param>
    private sealed record Request(string[][] Commands, Func<string?[]?, ImmutableArray<Access>> Explain);

    /// <param name="addresses">One for each client.</param>
    public RedisHistory(IEnumerable<string> addresses, ErrorReplies errors, int seed) =>
        _clients = [.. addresses.Select((address, i) => Task.Run(() => Run(address, errors, new Random(seed ^ i))))];

    public int Acknowledged => _answered;

    public Task Progress()
    {
        var until = _answered + 300;
        return _changed.Until(() => _answered >= until, Incident.Timeout);
    }

    public Task Stop()
    {
        _stops = true;
        return Task.WhenAll(_clients);
    }

    public Task Check(Incident incident, Findings findings)
    {
        foreach (var group in _history.GroupBy(operation => operation.Key.Split('}')[0]))
            findings.CheckLinearizable([.. group]);
        return Task.CompletedTask;
    }

    public async ValueTask DisposeAsync() => await Stop();

    private Task Run(string address, ErrorReplies errors, Random random)
    {
        var hasFailed = false;
        return RedisPort.Repeat(
            address,
            () => _stops,
            errors,
            async connection =>
            {
                // Each failed write has an unknown outcome. Retrying them throughout an outage would leave the history undecided.
                if (hasFailed && errors.AreExpected)
                    await connection.AskValues("GET", _run);
                hasFailed = true;
                await SendPipeline(connection, random);
                hasFailed = false;
                await Task.Delay(random.Next(2));
            }
        );
    }

    private async Task SendPipeline(RedisConversation connection, Random random)
    {
        var (id, sentAt) = (Interlocked.Increment(ref _pipelines), _clock.Elapsed);

        // Some pipelines return to older keys, whose values must have survived the fault or expired since.
        var age = random.Next(10) == 0 ? random.Next(30) : 0;
        var group = $"{{{_run}-{(id / PipelinesPerGroup) - age}}}";
        var pending = new Queue<Request>(
            Enumerable.Range(0, random.Next(1, 5)).Select(i => Draw(group, $"v{id}.{i}", sentAt, random))
        );
        try
        {
            await connection.SendAsync(pending.SelectMany(r => r.Commands));
            while (pending.TryPeek(out var request))
            {
                string?[] reply = [];
                foreach (var _ in request.Commands)
                    reply = await connection.ReadValues();
                Interlocked.Increment(ref _answered);
                Record(pending.Dequeue().Explain(reply), _clock.Elapsed);
            }
        }
        finally
        {
            foreach (var request in pending)
                Record(request.Explain(null), null);
            _changed.Set();
        }

        void Record(ImmutableArray<Access> accesses, TimeSpan? repliedAt)
        {
            if (!accesses.IsEmpty)
                _history.Enqueue(Operation.Atomic(id, sentAt.Ticks, repliedAt?.Ticks, accesses) with { Pipeline = id });
        }
    }

    private Request Draw(string group, string value, TimeSpan sentAt, Random random)
    {
        var (a, b) = random.Next(2) == 0 ? (group + "a", group + "b") : (group + "b", group + "a");
        var (counter, hash, mutex) = (group + "n", group + "h", group + "lock");
        var ttl = TimeSpan.FromMilliseconds(random.Next(2, random.Next(2) == 0 ? 20 : 1_000));
        var px = $"{ttl.TotalMilliseconds}";
        return random.Next(9) switch
        {
            0 => new(
                [
                    ["MSET", a, value, b, value],
                ],
                _ => [new Write(a, value), new Write(b, value)]
            ),
            1 => new(
                [
                    ["SET", a, value, "PX", px],
                ],
                r => [Expiring(a, r)]
            ),
            2 => new(
                [
                    ["HSET", hash, "x", value, "y", value],
                ],
                _ => [new Write(hash + "x", value), new Write(hash + "y", value)]
            ),
            3 => new(
                [
                    ["HMGET", hash, "x", "y"],
                ],
                r => [.. Saw(r, hash + "x", hash + "y")]
            ),
            4 => new(
                [
                    ["MULTI"],
                    ["GET", a],
                    ["HGET", hash, "y"],
                    ["INCR", counter],
                    ["HSET", hash, "x", value],
                    ["DEL", b],
                    ["EXEC"],
                ],
                r =>
                    [
                        new Increment(counter),
                        .. Saw(r, a, hash + "y", counter),
                        new Write(hash + "x", value),
                        new Write(b, null),
                    ]
            ),
            5 => new(
                [
                    ["EVAL", Swap, "3", a, b, counter, value],
                ],
                r => [new Increment(counter), .. Saw(r, a, b, counter), new Write(a, value)]
            ),
            6 => new(
                [
                    ["EVAL", Acquire, "1", mutex, value, px],
                ],
                r => r is [{ } holder] ? [new Found(mutex, holder)] : [new Found(mutex, null), Expiring(mutex, r)]
            ),
            _ => new(
                [
                    ["MGET", a, b, counter, mutex],
                ],
                r => [.. Saw(r, a, b, counter, mutex)]
            ),
        };

        Write Expiring(string key, string?[]? reply) =>
            new(
                key,
                value,
                (sentAt + ttl).Ticks,
                reply is null ? long.MaxValue : (_clock.Elapsed + ttl + Lateness).Ticks
            );
    }

    private static IEnumerable<Access> Saw(string?[]? reply, params string[] keys) =>
        reply is null ? [] : keys.Select((key, i) => new Found(key, reply[i]));
}
