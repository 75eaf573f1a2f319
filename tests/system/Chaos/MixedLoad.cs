using System.Text.Json;

namespace Failover.Chaos;

/// <summary>All workloads at once, through both protocols and all nodes.</summary>
internal sealed class MixedLoad : IAsyncDisposable
{
    private bool _isStuck;

    public MixedLoad(IReadOnlyList<RunningNode> nodes, string[] victims, int partitions, int seed)
    {
        string[] http = [.. nodes.Select(node => node.Http)];
        string[] redis = [.. nodes.Select(node => node.Redis)];
        Writers = new WriterWorkload(nodes, victims, partitions);
        Sessions = new SessionLoad(http, clients: nodes.Count);
        Pops = new PopWorkload(redis, Errors);
        All =
        [
            Writers,
            new SessionWorkload(Sessions),
            new CounterWorkload(http),
            new LockWorkload(new LockLoad(http, Incident.Timeout)),
            new RedisWorkload(
                new RedisLoad(redis, clients: 2, retryFor: Incident.Timeout, retriesErrors: () => Errors.AreExpected)
            ),
            new RedisHistory(
                [.. redis, .. nodes.Where(n => n.Roles.Contains("data")).Select(n => n.Redis)],
                Errors,
                seed
            ),
            new QueueWorkload(redis, Errors),
            Pops,
        ];
    }

    public WriterWorkload Writers { get; }

    public SessionLoad Sessions { get; }

    public PopWorkload Pops { get; }

    public ErrorReplies Errors { get; } = new();

    public IReadOnlyList<IWorkload> All { get; }

    /// <summary>Requests may fail from now until the outage has ended and every workload has made progress again.</summary>
    public async Task ExpectErrorsDuring(Func<Task> outage)
    {
        Errors.AreExpected = true;
        await Writers.ExcuseFailuresDuring(async () =>
        {
            await outage();
            await Progress();
        });
        Errors.AreExpected = false;
    }

    /// <exception cref="TimeoutException">A workload is stuck.</exception>
    public Task Progress() =>
        Task.WhenAll(
            All.Select(async workload =>
            {
                try
                {
                    await workload.Progress();
                }
                catch (OperationCanceledException)
                {
                    throw new TimeoutException($"{workload.GetType().Name} makes no progress");
                }
            })
        );

    /// <exception cref="TimeoutException">A client's last request got no reply.</exception>
    public async Task Stop()
    {
        var stops = All.ToDictionary(workload => workload.GetType().Name, workload => workload.Stop());
        try
        {
            await Task.WhenAll(stops.Values).WaitAsync(Incident.Timeout);
        }
        catch (TimeoutException)
        {
            _isStuck = true;
            throw new TimeoutException(
                $"requests remain unanswered: {string.Join(", ", stops.Where(stop => !stop.Value.IsCompleted).Select(stop => stop.Key))}"
            );
        }
    }

    /// <summary>Abandons stuck clients: the run has failed, and the process is about to exit.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_isStuck)
            await Task.WhenAll(All.Select(workload => workload.DisposeAsync().AsTask())).WaitAsync(Incident.Timeout);
    }

    private sealed class SessionWorkload(SessionLoad load) : IWorkload
    {
        public int Acknowledged => load.Acknowledged;

        public Task Progress() => load.More(50, Incident.Timeout);

        public Task Stop() => load.Stop();

        public async Task Check(Incident incident, Findings findings)
        {
            findings.Add(await load.CheckVersions(incident.Observer.Http));
            foreach (var key in load.History.GroupBy(operation => operation.Key))
                findings.CheckLinearizable([.. key]);
        }

        public ValueTask DisposeAsync() => load.DisposeAsync();
    }

    private sealed class LockWorkload(LockLoad load) : IWorkload
    {
        public int Acknowledged => load.Increments;

        public Task Progress() => load.More(Incident.Timeout);

        public Task Stop() => load.Stop();

        public Task Check(Incident incident, Findings findings)
        {
            findings.Add(load.Failures);
            return Task.CompletedTask;
        }

        public ValueTask DisposeAsync() => load.DisposeAsync();
    }

    private sealed class RedisWorkload(RedisLoad load) : IWorkload
    {
        public int Acknowledged => load.Acknowledged;

        public Task Progress() => load.More(5, Incident.Timeout);

        public Task Stop() => load.Stop();

        public Task Check(Incident incident, Findings findings)
        {
            findings.Add(load.Failures.Select(failure => $"a Redis command failed: {failure}"));
            return Task.CompletedTask;
        }

        public IEnumerable<string> MissingFrom(IReadOnlyDictionary<string, JsonElement> replica) =>
            load.MissingFrom(replica);

        public ValueTask DisposeAsync() => load.DisposeAsync();
    }
}
