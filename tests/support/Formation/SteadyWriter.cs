using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json;

namespace Failover.Formation;

/// <summary>An acknowledged write.</summary>
/// <param name="SentAt"><see cref="Stopwatch.GetTimestamp"/> before it was sent.</param>
/// <param name="At"><see cref="Stopwatch.GetTimestamp"/> when its answer had arrived.</param>
public readonly record struct Acknowledged(string Key, int Value, long Epoch, long SentAt, long At)
{
    public long Version { get; init; }
}

/// <summary>Writes one new key after the other through one node, without pause, and remembers what was acknowledged.</summary>
public sealed class SteadyWriter : IAsyncDisposable
{
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromMilliseconds(20);

    private readonly CancellationTokenSource _stop = new();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(15) };
    private readonly ConcurrentQueue<Acknowledged> _acknowledged = new();
    private readonly ConcurrentDictionary<long, Acknowledged> _firsts = new();
    private readonly string _prefix = Guid.NewGuid().ToString("N")[..8];
    private readonly string _endpoint;
    private readonly Signal _changed = new();
    private readonly Task _work;
    private int _failures;

    /// <param name="endpoint">The node to write through; it finds the primary.</param>
    public SteadyWriter(string endpoint)
    {
        _endpoint = endpoint;
        _work = Task.Run(Write);
    }

    public IReadOnlyCollection<Acknowledged> All => _acknowledged;

    /// <summary>Writes that ended in an error.</summary>
    public int Failures => _failures;

    /// <summary>The first write acknowledged in a later epoch than <paramref name="epoch"/>.</summary>
    public async Task<Acknowledged> FirstAfter(long epoch, TimeSpan timeout)
    {
        await _changed.Until(() => TryFirstAfter(epoch) is not null, timeout);
        return TryFirstAfter(epoch)!.Value;
    }

    /// <summary>The same if there is one already.</summary>
    public Acknowledged? TryFirstAfter(long epoch)
    {
        var later = _firsts.Where(f => f.Key > epoch).ToArray();
        return later.Length == 0 ? null : later.MinBy(f => f.Value.At).Value;
    }

    /// <summary>Waits for this many more acknowledged writes.</summary>
    public Task More(int count, TimeSpan timeout)
    {
        var until = _acknowledged.Count + count;
        return _changed.Until(() => _acknowledged.Count >= until, timeout);
    }

    /// <summary>Which acknowledged writes a replica's map lacks.</summary>
    /// <param name="state">The map as <c>GET /state</c> gives it.</param>
    public IReadOnlyList<Acknowledged> MissingFrom(string state) => MissingFrom(EntriesOf(state));

    public IReadOnlyList<Acknowledged> MissingFrom(IReadOnlyDictionary<string, JsonElement> state) =>
        [.. _acknowledged.Where(w => !state.TryGetValue(w.Key, out var value) || value.GetInt32() != w.Value)];

    /// <summary>For looking up every key: a document's own look-up goes through all of its members each time.</summary>
    public static IReadOnlyDictionary<string, JsonElement> EntriesOf(string state) =>
        JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(state)!;

    public async Task Stop()
    {
        await _stop.CancelAsync();
        await _work;
    }

    public async ValueTask DisposeAsync()
    {
        await Stop();
        _http.Dispose();
        _stop.Dispose();
    }

    private async Task Write()
    {
        for (var i = 1; !_stop.IsCancellationRequested; i++)
        {
            var key = $"{_prefix}-{i}";
            var sentAt = Stopwatch.GetTimestamp();
            try
            {
                using var answer = await _http.PutAsJsonAsync($"{_endpoint}/kv-store/v1/kv/{key}", new { value = i });
                if (!answer.IsSuccessStatusCode)
                {
                    Interlocked.Increment(ref _failures);
                    continue;
                }

                var body = await answer.Content.ReadFromJsonAsync<JsonElement>();
                var write = new Acknowledged(
                    key,
                    i,
                    body.GetProperty("epoch").GetInt64(),
                    sentAt,
                    Stopwatch.GetTimestamp()
                )
                {
                    Version = body.GetProperty("version").GetInt64(),
                };
                _acknowledged.Enqueue(write);
                _firsts.TryAdd(write.Epoch, write);
                _changed.Set();
            }
            catch (Exception failed) when (failed is HttpRequestException or SocketException or TaskCanceledException)
            {
                Interlocked.Increment(ref _failures);
                await Task.Delay(ReconnectDelay);
            }
        }
    }
}
