using System.Globalization;
using Hangfire;
using Hangfire.Common;
using Hangfire.Logging;
using Hangfire.Redis.StackExchange;
using Hangfire.States;
using StackExchange.Redis;

namespace Failover.Bench.SideBySide.Queues;

/// <summary>Hangfire's worker and producer, each a process of this program. See <see cref="Framework"/> for the protocol.</summary>
public static class HangfireJobs
{
    /// <summary>The first argument that selects this program.</summary>
    internal const string Verb = "hangfire-jobs";

    private static readonly Lock Runs = new();

    [AutomaticRetry(DelaysInSeconds = [1])]
    public static void Record(string id, bool failsOnce)
    {
        if (failsOnce && !File.Exists($"failed-{id}"))
        {
            File.WriteAllText($"failed-{id}", "");
            throw new InvalidOperationException("the first attempt fails");
        }
        lock (Runs)
            File.AppendAllText("runs", $"{id} {DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()}\n");
    }

    internal static int Run(string role)
    {
        var options = ConfigurationOptions.Parse(
            $"{Environment.GetEnvironmentVariable("SENTINELS")},serviceName=data,abortConnect=false,syncTimeout=2000"
        );
        options.BacklogPolicy = BacklogPolicy.FailFast;
        using var redis = ConnectionMultiplexer.Connect(options);
        var storage = new RedisStorage(
            redis,
            new RedisStorageOptions
            {
                FetchTimeout = TimeSpan.FromSeconds(1),
                InvisibilityTimeout = TimeSpan.FromSeconds(10),
            }
        );
        if (role == "work")
            Work(storage);
        else
            Produce(storage);
        return 0;
    }

    private static void Work(JobStorage storage)
    {
        GlobalConfiguration.Configuration.UseColouredConsoleLogProvider(LogLevel.Info);
        using var server = new BackgroundJobServer(
            new BackgroundJobServerOptions { WorkerCount = 2, SchedulePollingInterval = TimeSpan.FromSeconds(0.5) },
            storage
        );
        Thread.Sleep(Timeout.Infinite);
    }

    private static void Produce(JobStorage storage)
    {
        var client = new BackgroundJobClient(storage);
        while (Console.ReadLine()?.Split(' ') is { } request)
        {
            try
            {
                if (request is ["enqueue", var queue, var id, var seconds, var failsOnce])
                {
                    var delay = TimeSpan.FromSeconds(int.Parse(seconds, CultureInfo.InvariantCulture));
                    IState state = delay > TimeSpan.Zero ? new ScheduledState(delay) : new EnqueuedState(queue);
                    client.Create(() => Record(id, failsOnce == "1"), state);
                    Console.WriteLine("ok");
                }
                else
                    Console.WriteLine(string.Join(' ', ["ok", .. Stored(storage, request[1])]));
            }
            catch (Exception failed)
            {
                // The scenario decides whether to try again.
                Console.Error.WriteLine(failed);
                Console.WriteLine("error");
            }
        }
    }

    private static IEnumerable<string> Stored(JobStorage storage, string queue)
    {
        const int All = 1_000_000;
        var api = storage.GetMonitoringApi();
        List<Job?> jobs = [.. api.EnqueuedJobs(queue, 0, All).Select(job => job.Value?.Job)];
        if (queue == EnqueuedState.DefaultQueue)
        {
            jobs.AddRange(api.FetchedJobs(queue, 0, All).Select(job => job.Value?.Job));
            jobs.AddRange(api.ScheduledJobs(0, All).Select(job => job.Value?.Job));
            jobs.AddRange(api.FailedJobs(0, All).Select(job => job.Value?.Job));
        }
        return jobs.OfType<Job>().Select(job => (string)job.Args[0]);
    }
}
