namespace Failover.Bench.SideBySide.Queues;

/// <summary>The commands that run one job queue framework.</summary>
/// <remarks>
/// Every process finds the Sentinels in <c>SENTINELS</c>. Workers consume the queue <c>default</c>, and append
/// <c>ID UNIX_MILLISECONDS</c> to the file <c>runs</c> for each successful run. Nothing consumes the queue <c>parked</c>.
/// The producer reads one request per line, and replies <c>ok</c> or <c>error</c>:
/// <code>
/// enqueue QUEUE ID DELAY_SECONDS FAILS_ONCE
/// list QUEUE    "ok" is followed by the IDs of the jobs that are stored and unfinished
/// </code>
/// </remarks>
/// <param name="LossyFetchers">
/// How many connections remove a job from the store before it is recorded elsewhere. Each can drop one job per fault.
/// </param>
internal sealed record Framework(string Name, int LossyFetchers, string[] Producer, params string[][] Workers)
{
    private const string Python = "/usr/bin/python3";

    private static readonly string[] Hangfire = ["dotnet", typeof(Framework).Assembly.Location, HangfireJobs.Verb];

    public static IReadOnlyList<Framework> All { get; } =
    [
        // RPOPLPUSH moves the job to a list from which Hangfire recovers it.
        new("Hangfire", 0, [.. Hangfire, "produce"], [.. Hangfire, "work"]),
        // Two threads use BRPOP. The scheduler removes a due job, and pushes it with a second command.
        new("Sidekiq", 3, ["ruby", "sidekiq_jobs.rb"], ["sidekiq", "-r", "./sidekiq_jobs.rb", "-c", "2"]),
        // One connection uses BRPOP, and then records the message as unacknowledged.
        new("Celery", 1, [Python, "celery_jobs.py", "produce"], [Python, "celery_jobs.py", "work"]),
        // Each worker uses BLPOP, and then registers the job as started.
        new(
            "RQ",
            2,
            [Python, "rq_jobs.py", "produce"],
            [Python, "rq_jobs.py", "work"],
            [Python, "rq_jobs.py", "work"],
            [Python, "rq_jobs.py", "schedule"]
        ),
        // A script moves the job to a list from which BullMQ recovers it.
        new("BullMQ", 0, ["node", "bullmq_jobs.mjs", "produce"], ["node", "bullmq_jobs.mjs", "work"]),
    ];

    public bool NeedsNpm => Producer[0] == "node";
}
