using System.Collections.Concurrent;

namespace Failover.Chaos;

/// <summary>The error replies that Redis clients received. Each one is a violation, except during an outage. Thread-safe.</summary>
internal sealed class ErrorReplies
{
    private readonly ConcurrentQueue<string> _unexpected = new();
    private volatile bool _areExpected;

    public bool AreExpected
    {
        get => _areExpected;
        set => _areExpected = value;
    }

    public IEnumerable<string> Unexpected => _unexpected;

    public void Add(string address, string reply)
    {
        if (!AreExpected)
            _unexpected.Enqueue($"a Redis command at {address} failed: {reply}");
    }
}
