using System.Collections.Concurrent;
using System.Globalization;

namespace Failover.Chaos;

/// <summary>A reliable Redis queue: one producer pushes numbered jobs, and a consumer at each node takes them with <c>BLMOVE</c>.</summary>
/// <remarks>Each acknowledged job must end up in exactly one list, in order. A push without a reply is not repeated.</remarks>
internal sealed class QueueWorkload : IWorkload
{
    private readonly string _queue = $"{{{Guid.NewGuid():N}}}jobs";
    private readonly ConcurrentQueue<int> _pushed = new();
    private readonly ConcurrentQueue<(string List, int Job)> _delivered = new();
    private readonly ErrorReplies _errors;
    private readonly Signal _changed = new();
    private readonly string[] _lists;
    private readonly Task _clients;
    private volatile bool _stops;
    private int _sent;

    public QueueWorkload(string[] nodes, ErrorReplies errors)
    {
        _errors = errors;
        _lists = [.. nodes.Select((_, i) => $"{_queue}-taken-{i}")];
        _clients = Task.WhenAll(
            nodes
                .Select((node, i) => Run(node, connection => Consume(connection, _lists[i])))
                .Append(Run(nodes[^1], Produce))
        );
    }

    public int Acknowledged => _pushed.Count + _delivered.Count;

    public Task Progress()
    {
        var (pushed, delivered) = (_pushed.Count + 10, _delivered.Count + 10);
        return _changed.Until(() => _pushed.Count >= pushed && _delivered.Count >= delivered, Incident.Timeout);
    }

    public Task Stop()
    {
        _stops = true;
        return _clients;
    }

    public async Task Check(Incident incident, Findings findings)
    {
        using var connection = await RedisPort.Open(incident.Observer.Redis);
        Dictionary<string, int[]> lists = [];
        foreach (var list in _lists.Append(_queue))
            lists[list] = Array.ConvertAll(await connection.AskValues("LRANGE", list, "0", "-1"), Number);

        var pushed = _pushed.ToHashSet();
        var stored = lists.SelectMany(list => list.Value.Select(job => (List: list.Key, Job: job))).ToArray();
        findings.Add(pushed.Except(stored.Select(each => each.Job)).Select(job => $"job {job} of {_queue} is lost"));
        findings.Add(
            from copies in stored.CountBy(each => each.Job)
            where copies.Value > 1
            select $"job {copies.Key} of {_queue} exists {copies.Value} times"
        );
        findings.Add(
            from delivery in _delivered.CountBy(each => each.Job)
            where delivery.Value > 1
            select $"job {delivery.Key} of {_queue} was delivered {delivery.Value} times"
        );
        findings.Add(
            _delivered.Except(stored).Select(each => $"job {each.Job} was delivered, but is not in {each.List}")
        );
        findings.Add(
            from list in lists
            let jobs = list.Value.Where(pushed.Contains)
            where !jobs.SequenceEqual(jobs.Order())
            select $"the jobs in {list.Key} are out of order"
        );
    }

    public async ValueTask DisposeAsync() => await Stop();

    private static int Number(string? job) => int.Parse(job!, CultureInfo.InvariantCulture);

    private Task Run(string node, Func<RedisConversation, Task> step) =>
        Task.Run(() => RedisPort.Repeat(node, () => _stops, _errors, step));

    private async Task Produce(RedisConversation connection)
    {
        var job = ++_sent;
        await connection.AskValues("RPUSH", _queue, $"{job}");
        _pushed.Enqueue(job);
        _changed.Set();
    }

    private async Task Consume(RedisConversation connection, string list)
    {
        if (await connection.AskValues("BLMOVE", _queue, list, "LEFT", "RIGHT", "0.2") is [{ } job])
            _delivered.Enqueue((list, Number(job)));
        _changed.Set();
    }
}
