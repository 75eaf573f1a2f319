using System.Text.Json;
using Failover.Client;
using Failover.Node;

namespace Failover.Chaos;

/// <summary>The .NET client increments a counter that only it writes. Its retries must apply each increment exactly once.</summary>
internal sealed class CounterWorkload : IWorkload
{
    private readonly string _key = $"counter-{Guid.NewGuid():N}";
    private readonly Signal _changed = new();
    private readonly Task _client;
    private volatile bool _stops;
    private volatile int _count;
    private string? _violation;

    public CounterWorkload(string[] nodes) => _client = Task.Run(() => Run(nodes));

    public int Acknowledged => _count;

    public Task Progress()
    {
        var until = _count + 20;
        return _changed.Until(() => _count >= until || _violation is not null, Incident.Timeout);
    }

    public Task Stop()
    {
        _stops = true;
        return _client;
    }

    public Task Check(Incident incident, Findings findings)
    {
        if (_violation is not null)
            findings.Add(_violation);
        return Task.CompletedTask;
    }

    public IEnumerable<string> MissingFrom(IReadOnlyDictionary<string, JsonElement> replica) =>
        replica.TryGetValue(_key, out var value) && value.ToString() == $"{_count}"
            ? []
            : [$"{_key} is '{value}' after {_count} increments"];

    public async ValueTask DisposeAsync() => await Stop();

    private async Task Run(string[] nodes)
    {
        using var client = new FailoverClient(new FailoverClientOptions { Nodes = nodes, Timeout = Incident.Timeout });
        while (!_stops && _violation is null)
        {
            try
            {
                var sum = await client.AddAsync(_key);
                if (sum != ++_count)
                    _violation = $"increment {_count} of {_key} returned {sum}";
            }
            catch (MapException failed)
            {
                _violation = $"an increment of {_key} failed: {failed.Message}";
            }

            _changed.Set();
        }
    }
}
