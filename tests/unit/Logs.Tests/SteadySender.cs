using System.Net;
using System.Net.Http.Json;
using System.Text.Json;

namespace Failover.Logs.Tests;

/// <summary>Posts numbered events to one node, one after the other, until it is stopped.</summary>
internal sealed class SteadySender : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly string _source = $"sender-{Guid.NewGuid():N}";
    private readonly HttpClient _http;
    private readonly CancellationTokenSource _stop = new();
    private readonly Signal _changed = new();
    private readonly Task _work;
    private int _accepted;

    public SteadySender(Pipeline pipeline, string gateway)
    {
        _http = new HttpClient { BaseAddress = new Uri(pipeline.Formation.Node(gateway).Http) };
        _work = Task.Run(Send);
    }

    /// <summary>Waits until so many more are accepted.</summary>
    public Task More(int count)
    {
        var until = Volatile.Read(ref _accepted) + count;
        return _changed.Until(() => _work.IsCompleted || Volatile.Read(ref _accepted) >= until, Timeout);
    }

    /// <summary>Every accepted event is stored once, in the order in which they were sent.</summary>
    public async Task AllAreStored(string askedNode)
    {
        await _stop.CancelAsync();
        await _work;
        var stored = new List<string>();
        using var timeout = new CancellationTokenSource(Timeout);
        for (var after = 0L; stored.Count < _accepted && !timeout.IsCancellationRequested; )
        {
            using var answer = await _http.GetAsync($"{askedNode}/api/logs?source={_source}&after={after}&limit=10000");
            if (!answer.IsSuccessStatusCode)
                continue;
            foreach (
                var one in (await answer.Content.ReadFromJsonAsync<JsonElement>())
                    .GetProperty("events")
                    .EnumerateArray()
            )
            {
                after = one.GetProperty("number").GetInt64();
                stored.Add(one.GetProperty("message").GetString()!);
            }

            await Task.Delay(10, CancellationToken.None);
        }

        Assert.Equal(Enumerable.Range(0, _accepted).Select(number => $"{number}"), stored);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _work;
        _http.Dispose();
        _stop.Dispose();
    }

    private async Task Send()
    {
        while (!_stop.IsCancellationRequested)
        {
            var one = new
            {
                id = $"{_source}-{_accepted}",
                level = "INFO",
                source = _source,
                message = $"{_accepted}",
            };
            using var answer = await _http.PostAsJsonAsync("/api/logs", one);
            // The same event again: it may be stored or not.
            if (answer.StatusCode == HttpStatusCode.ServiceUnavailable)
            {
                await Task.Delay(10, CancellationToken.None);
                continue;
            }

            answer.EnsureSuccessStatusCode();
            _accepted++;
            _changed.Set();
        }
    }
}
