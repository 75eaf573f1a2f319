using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using StackExchange.Redis;

namespace Failover.Formation;

/// <summary>
/// Clients of Redis that write without pause, with every kind of command that reaches the log in a form of its own: <c>SET</c>,
/// <c>SET … EX</c>, <c>MSET</c>, <c>INCR</c>, <c>HSET</c>, <c>HDEL</c>, and a script in Lua.
/// </summary>
/// <remarks>
/// A client whose connection breaks sends the command again, through whichever node it finds. So an increment whose answer was lost
/// may have been carried out twice; every other key is written with one value only.
/// </remarks>
public sealed class RedisLoad : IAsyncDisposable
{
    private const string Script = "redis.call('set', KEYS[1], ARGV[1]) return redis.call('incr', KEYS[2])";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan TimeToLive = TimeSpan.FromHours(1);
    private static readonly TimeSpan TtlTolerance = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<(string Key, int Value)> _written = new();
    private readonly ConcurrentQueue<Counted> _counted = new();
    private readonly ConcurrentQueue<long> _acknowledgedAt = new();
    private readonly ConcurrentQueue<string> _failures = new();
    private readonly Signal _changed = new();
    private readonly Task[] _work;
    private readonly TimeSpan _retryFor;
    private readonly Func<bool>? _retriesErrors;
    private int _rounds;
    private int _repeated;

    /// <summary>A client's knowledge of a counter that only it increments.</summary>
    /// <param name="Last">The last answer.</param>
    /// <param name="Sent">How often it was asked for.</param>
    private sealed record Counted(string Key, long Last, long Sent);

    /// <param name="nodes">Where the nodes take clients of Redis; each client begins with another.</param>
    /// <param name="clients">How many clients there are.</param>
    /// <param name="retryFor">How long a command is sent again after broken connections. Default 10 s.</param>
    /// <param name="retriesErrors">While it returns true, an error reply counts as a broken connection.</param>
    public RedisLoad(
        IReadOnlyList<string> nodes,
        int clients,
        TimeSpan? retryFor = null,
        Func<bool>? retriesErrors = null
    )
    {
        _retriesErrors = retriesErrors;
        _retryFor = retryFor ?? TimeSpan.FromSeconds(10);
        var run = Guid.NewGuid().ToString("N")[..6];
        // The hash tag keeps the keys of a client's multi-key commands in one partition.
        _work =
        [
            .. Enumerable
                .Range(0, clients)
                .Select(i =>
                    Task.Run(() =>
                        Run($"{{{run}-{i}}}", [.. nodes.Skip(i % nodes.Count), .. nodes.Take(i % nodes.Count)])
                    )
                ),
        ];
    }

    public int Acknowledged => _acknowledgedAt.Count;

    /// <summary>How often a command was sent again because the connection had broken.</summary>
    public int Repeated => _repeated;

    /// <summary>Why each command failed that did: it was refused, or not answered however often it was sent.</summary>
    public IReadOnlyCollection<string> Failures => _failures;

    /// <summary>Waits until so many more rounds through all kinds of commands have ended well.</summary>
    public Task More(int rounds, TimeSpan timeout)
    {
        var until = Volatile.Read(ref _rounds) + rounds;
        return _changed.Until(() => Volatile.Read(ref _rounds) >= until, timeout);
    }

    /// <summary>The longest time without any acknowledged write that ends after this instant.</summary>
    /// <param name="from">See <see cref="Stopwatch.GetTimestamp"/>.</param>
    public TimeSpan MaxPause(long from)
    {
        var times = _acknowledgedAt.Order().ToArray();
        return times
            .Zip(times.Skip(1))
            .Where(pair => pair.Second > from)
            .Select(pair => Stopwatch.GetElapsedTime(pair.First, pair.Second))
            .DefaultIfEmpty()
            .Max();
    }

    /// <summary>After <see cref="Stop"/>: each acknowledged write that a replica's map does not show, a sentence each.</summary>
    /// <param name="state">The map as <c>GET /state</c> gives it.</param>
    public IEnumerable<string> MissingFrom(string state) => MissingFrom(SteadyWriter.EntriesOf(state));

    public IEnumerable<string> MissingFrom(IReadOnlyDictionary<string, JsonElement> entries)
    {
        foreach (var (key, value) in _written)
        {
            if (Number(entries, key) != value)
                yield return $"{key} was set to {value} and is {Number(entries, key)?.ToString(CultureInfo.InvariantCulture) ?? "missing"}";
        }

        foreach (var (key, last, sent) in _counted)
        {
            if (Number(entries, key) is not { } now || now < last || now > sent)
                yield return $"{key} was answered with {last} after {sent} increments and is {Number(entries, key)}";
        }
    }

    /// <summary>Lets every client finish what it has begun.</summary>
    public async Task Stop()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_work);
    }

    public async ValueTask DisposeAsync()
    {
        await Stop();
        _stop.Dispose();
    }

    private static long? Number(IReadOnlyDictionary<string, JsonElement> entries, string key) =>
        entries.TryGetValue(key, out var value)
        && long.TryParse(value.ToString(), CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    private async Task Run(string name, string[] nodes)
    {
        var options = ConfigurationOptions.Parse(string.Join(',', nodes));
        options.AbortOnConnectFail = false;
        (options.Ssl, options.CheckCertificateRevocation) = (FormationTls.Current is not null, false);
        // Otherwise what meets a dying connection waits for that very node until it times out.
        options.BacklogPolicy = BacklogPolicy.FailFast;
        await using var redis = await ConnectionMultiplexer.ConnectAsync(options);
        var map = redis.GetDatabase();
        var running = Stopwatch.StartNew();
        var (counter, scripted) = ($"{name}-counter", $"{name}-scripted");
        var (counts, scripts) = (new Counted(counter, 0, 0), new Counted(scripted, 0, 0));
        for (var i = 1; !_stop.IsCancellationRequested; i++)
        {
            var value = i;
            string Key(string kind) => $"{name}-{kind}-{value}";

            await Write([Key("set")], value, () => map.StringSetAsync(Key("set"), value));
            await Write([Key("ex")], value, () => map.StringSetAsync(Key("ex"), value, TimeToLive));
            await Write([Key("m1"), Key("m2")], value, () =>
                map.StringSetAsync([new(Key("m1"), value), new(Key("m2"), value)])
            );
            counts = await Count(counts, () => map.StringIncrementAsync(counter));
            scripts = await Count(scripts, async () =>
                (long)await map.ScriptEvaluateAsync(Script, [Key("lua"), scripted], [value])
            );
            await EditHash(map, $"{name}-hash", value);
            // The first key was written before any restart or upgrade.
            var (ttl, _) = await Send(
                async () => await map.KeyTimeToLiveAsync($"{name}-ex-1") ?? TimeSpan.Zero,
                isWrite: false
            );
            if (ttl < TimeToLive - running.Elapsed - TtlTolerance || ttl > TimeToLive + TtlTolerance)
                _failures.Enqueue($"{name}-ex-1 has a TTL of {ttl} after {running.Elapsed}");
            Interlocked.Increment(ref _rounds);
            _changed.Set();
        }

        _counted.Enqueue(counts);
        _counted.Enqueue(scripts);
    }

    /// <summary>Keeps the latest values as fields of a hash, and checks that it holds exactly those.</summary>
    private async Task EditHash(IDatabase map, string key, int value)
    {
        const int fields = 20;
        await Send(() => map.HashSetAsync(key, value, value));
        await Send(() => map.HashDeleteAsync(key, value - fields));
        var expected = Enumerable.Range(value - fields + 1, fields).Where(v => v > 0);
        var (isRight, _) = await Send(
            async () => (await map.HashGetAllAsync(key)).Select(f => (int)f.Value).Order().SequenceEqual(expected),
            isWrite: false
        );
        if (isRight is false)
            _failures.Enqueue($"{key} has the wrong fields after {value} edits");
    }

    private async Task Write(string[] keys, int value, Func<Task<bool>> write)
    {
        if (await Send(write) is { Answer: true })
            foreach (var key in keys)
                _written.Enqueue((key, value));
    }

    private async Task<Counted> Count(Counted counted, Func<Task<long>> increment)
    {
        var (answer, sent) = await Send(increment);
        if (answer is { } now && now <= counted.Last)
            _failures.Enqueue($"{counted.Key} went from {counted.Last} to {now}");
        return counted with { Last = answer ?? counted.Last, Sent = counted.Sent + sent };
    }

    /// <returns>The answer, null if there was none; and how often the command was sent.</returns>
    private async Task<(T? Answer, int Sent)> Send<T>(Func<Task<T>> command, bool isWrite = true)
        where T : struct
    {
        var start = Stopwatch.GetTimestamp();
        for (var sent = 1; ; sent++)
        {
            try
            {
                var answer = await command();
                if (isWrite)
                    _acknowledgedAt.Enqueue(Stopwatch.GetTimestamp());
                return (answer, sent);
            }
            catch (Exception lost)
                when (lost is RedisConnectionException or RedisTimeoutException
                    || (lost is RedisServerException && _retriesErrors?.Invoke() == true)
                )
            {
                if (Stopwatch.GetElapsedTime(start) > _retryFor)
                {
                    _failures.Enqueue(lost.Message);
                    return (null, sent);
                }

                Interlocked.Increment(ref _repeated);
                await Task.Delay(Pause);
            }
            catch (RedisServerException refused)
            {
                _failures.Enqueue(refused.Message);
                return (null, sent);
            }
        }
    }
}
