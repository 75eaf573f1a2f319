using System.Collections.Concurrent;
using System.Globalization;

namespace Failover.Chaos;

/// <summary>
/// A plain Redis queue: producers keep a backlog of unique jobs, and workers take them with <c>BRPOP</c> and <c>LPOP</c>. They retry
/// after errors, and most close their connection when a reply takes too long.
/// </summary>
/// <remarks>
/// A job is lost if its pop executes and the reply is never read. A fault may do that to the one pop that each worker has in flight,
/// and to its last retry if that times out just as service resumes, but not to the retries between them. A push without a reply is
/// not repeated.
/// </remarks>
internal sealed class PopWorkload : IWorkload
{
    private const int Backlog = 150;
    private const int JobsPerPush = 25;

    private static readonly TimeSpan JobTime = TimeSpan.FromMilliseconds(20);

    /// <summary>As <c>docs/develop/redis.md#job-queues</c> advises. A worker whose replies always take longer loses a job with every attempt.</summary>
    private static readonly TimeSpan DefaultSocketTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ShortSocketTimeout = TimeSpan.FromMilliseconds(50);

    private readonly string _queue = $"pops-{Guid.NewGuid():N}";
    private readonly ConcurrentQueue<int> _pushed = new();
    private readonly ConcurrentQueue<int> _delivered = new();
    private readonly Signal _changed = new();
    private readonly Worker[] _workers;
    private readonly Task _clients;
    private volatile bool _stops;
    private volatile bool _producersPause;
    private volatile bool _workersGiveUp;
    private int _lastJob;
    private int _emptyPops;
    private int _failedPops;
    private int _failedBlockingPops;

    public PopWorkload(string[] nodes, ErrorReplies errors)
    {
        _workers = [.. nodes.SelectMany(WorkersAt)];
        _clients = Task.WhenAll([
            .. _workers.Select(worker => Repeat(worker.Node, connection => Pop(connection, worker))),
            .. nodes.Select(node => Repeat(node, Produce)),
        ]);

        Worker[] WorkersAt(string node) =>
            [
                // This one waits for the node's own timeout.
                new(node, hasTimeout: false, "BRPOP", _queue, "0.2"),
                new(node, hasTimeout: true, "BRPOP", _queue, "0"),
                new(node, hasTimeout: true, "LPOP", _queue),
            ];

        Task Repeat(string node, Func<RedisConversation, Task> step) =>
            Task.Run(() => RedisPort.Repeat(node, () => _stops, errors, step));
    }

    public int Acknowledged => _pushed.Count + _delivered.Count;

    private TimeSpan SocketTimeout => _workersGiveUp ? ShortSocketTimeout : DefaultSocketTimeout;

    public Task Progress()
    {
        var (pushed, delivered) = (_pushed.Count + 1, _delivered.Count + 10);
        return _changed.Until(() => _pushed.Count >= pushed && _delivered.Count >= delivered, Incident.Timeout);
    }

    /// <summary>Lets the queue run empty, and has blocked workers close far more connections than the check allows losses.</summary>
    public async Task AbandonBlockedPops()
    {
        _producersPause = true;
        try
        {
            var empty = _emptyPops + _workers.Length;
            await _changed.Until(() => _emptyPops >= empty, Incident.Timeout);
            var failed = _failedBlockingPops + (2 * _workers.Length);
            await GiveUpQuicklyDuring(_changed.Until(() => _failedBlockingPops >= failed, Incident.Timeout));
        }
        finally
        {
            _producersPause = false;
        }
    }

    /// <summary>For a time in which no pop can succeed: more abandoned pops make a loss stand out.</summary>
    public async Task GiveUpQuicklyDuring(Task period)
    {
        _workersGiveUp = true;
        try
        {
            await period;
        }
        finally
        {
            _workersGiveUp = false;
        }
    }

    public Task Stop()
    {
        _stops = true;
        return _clients;
    }

    public async Task Check(Incident incident, Findings findings)
    {
        using var connection = await RedisPort.Open(incident.Observer.Redis);
        int[] found = [.. _delivered, .. (await connection.AskValues("LRANGE", _queue, "0", "-1")).Select(Number)];
        findings.Add(
            from copies in found.CountBy(job => job)
            where copies.Value > 1
            select $"job {copies.Key} of {_queue} was delivered or is still queued {copies.Value} times"
        );
        var missing = _pushed.Except(found).Count();
        var lastRetries = _workers.Count(worker => worker.LastRetryTimedOut);
        incident.Expect(
            missing <= Math.Min(_workers.Length + lastRetries, _failedPops),
            $"{missing} jobs of {_queue} were neither delivered nor left in the list ({_workers.Length} workers, "
                + $"{_failedPops} pops without a result, {lastRetries} last retries that timed out)"
        );
    }

    public async ValueTask DisposeAsync() => await Stop();

    private static int Number(string? job) => int.Parse(job!, CultureInfo.InvariantCulture);

    private async Task Produce(RedisConversation connection)
    {
        if (_producersPause || Number((await connection.AskValues("LLEN", _queue)).Single()) >= Backlog)
        {
            await Task.Delay(JobTime);
            return;
        }

        var jobs = Enumerable.Range(Interlocked.Add(ref _lastJob, JobsPerPush) - JobsPerPush, JobsPerPush).ToArray();
        await connection.AskValues(["LPUSH", _queue, .. jobs.Select(job => $"{job}")]);
        Array.ForEach(jobs, _pushed.Enqueue);
        _changed.Set();
    }

    private async Task Pop(RedisConversation connection, Worker worker)
    {
        var timeout = worker.HasTimeout ? SocketTimeout : Timeout.InfiniteTimeSpan;
        try
        {
            if (await connection.AskValues(worker.Command).WaitAsync(timeout) is [.., { } job])
                _delivered.Enqueue(Number(job));
            else
                Interlocked.Increment(ref _emptyPops);
            worker.OnReply();
        }
        catch (Exception failed)
        {
            Interlocked.Increment(ref _failedPops);
            if (worker.Command is ["BRPOP", ..])
                Interlocked.Increment(ref _failedBlockingPops);
            // The short timeout applies only while no pop can succeed, so it excuses no loss.
            worker.OnFailure(timedOut: failed is TimeoutException && timeout == DefaultSocketTimeout);
            if (failed is TimeoutException)
                throw new IOException("the worker gave up", failed);
            throw;
        }
        finally
        {
            _changed.Set();
        }

        await Task.Delay(JobTime);
    }

    private sealed class Worker(string node, bool hasTimeout, params string[] command)
    {
        private bool _isRetrying;
        private bool _retryTimedOut;

        public string Node => node;
        public bool HasTimeout => hasTimeout;
        public string[] Command => command;

        /// <summary>Whether it gave up on a retry and got a reply to the next, so that service may have resumed during the former.</summary>
        public bool LastRetryTimedOut { get; private set; }

        public void OnFailure(bool timedOut) => (_retryTimedOut, _isRetrying) = (_isRetrying && timedOut, true);

        public void OnReply()
        {
            LastRetryTimedOut |= _retryTimedOut;
            _isRetrying = _retryTimedOut = false;
        }
    }
}
