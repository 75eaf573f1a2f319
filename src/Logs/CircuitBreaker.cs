using System.Globalization;
using Failover.Logs.Sources;
using Failover.Logs.Stores;
using Polly;
using Polly.CircuitBreaker;
using Polly.Retry;

namespace Failover.Logs;

/// <summary>Guards calls to a source or a store. After three consecutive failures, calls fail fast for a moment.</summary>
/// <remarks>
/// Thread-safe. Polly's breaker counts failures within a time window: calls that each take seconds to fail never reach its threshold, and
/// after a busy minute it needs many failures to open.
/// </remarks>
/// <param name="broken">Describes what is impossible while calls fail, for messages.</param>
internal sealed partial class CircuitBreaker(string broken, TimeProvider time, ILogger log)
{
    private const int Tolerated = 2;
    private static readonly TimeSpan Break = TimeSpan.FromSeconds(0.5);

    /// <summary>Shorter outages are transient: a restart or a failover completes within this time.</summary>
    private static readonly TimeSpan Passing = TimeSpan.FromSeconds(3);

    /// <summary>A failure is no longer reported if no call has been attempted for this long.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(1);

    private readonly ResiliencePipeline _untilDone = new ResiliencePipelineBuilder { TimeProvider = time }
        .AddRetry(
            new RetryStrategyOptions
            {
                ShouldHandle = new PredicateBuilder().Handle<Exception>(IsFailure),
                MaxRetryAttempts = int.MaxValue,
                BackoffType = DelayBackoffType.Exponential,
                UseJitter = true,
                Delay = TimeSpan.FromMilliseconds(20),
                MaxDelay = TimeSpan.FromSeconds(1),
            }
        )
        .Build();
    private readonly Lock _gate = new();
    private int _failures;
    private long _failedAt;
    private DateTimeOffset _since;
    private string _words = "";
    private string? _logged;

    /// <summary><c>closed</c> (healthy), <c>open</c> (failing fast) or <c>half-open</c> (the next call is attempted).</summary>
    public string State
    {
        get
        {
            lock (_gate)
                return _failures <= Tolerated ? "closed"
                    : time.GetElapsedTime(_failedAt) < Break ? "open"
                    : "half-open";
        }
    }

    /// <summary>The current persistent failure; null if there is none.</summary>
    public PersistentError? Fault
    {
        get
        {
            lock (_gate)
                return _failures > Tolerated && Lasts && time.GetElapsedTime(_failedAt) < Remembered
                    ? new(broken, _since, _words)
                    : null;
        }
    }

    private bool Lasts => time.GetUtcNow() - _since >= Passing;

    /// <exception cref="BrokenCircuitException">The circuit is open.</exception>
    public async Task<T> Try<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellation)
    {
        if (State == "open")
            throw new BrokenCircuitException(_words);
        try
        {
            var result = await call(cancellation);
            Works();
            return result;
        }
        catch (Exception failure) when (IsFailure(failure))
        {
            Fails(failure);
            throw;
        }
    }

    /// <summary>Retries with exponential backoff until the call succeeds.</summary>
    public async Task<T> Insist<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellation)
    {
        try
        {
            return await _untilDone.ExecuteAsync(c => new ValueTask<T>(Try(call, c)), cancellation);
        }
        catch (OperationCanceledException)
        {
            // The consumer is moving to another node, which reports any further failures.
            lock (_gate)
                (_failures, _logged) = (0, null);
            throw;
        }
    }

    /// <summary>Records a success.</summary>
    public void Works()
    {
        lock (_gate)
        {
            if (_logged is not null)
                LogWorks(broken);
            (_failures, _logged) = (0, null);
        }
    }

    private void Fails(Exception failure)
    {
        lock (_gate)
        {
            if (_failures++ == 0)
                _since = time.GetUtcNow();
            (_failedAt, _words) = (time.GetTimestamp(), WordsOf(failure));
            // The call is retried every second, so log only a persistent error, and only when it changes.
            if (!Lasts || _logged == _words)
                return;
            _logged = _words;
            LogFails(broken, PersistentError.Time(_since), _words);
        }
    }

    /// <summary>The error and its root cause, in one line.</summary>
    private static string WordsOf(Exception failure)
    {
        var cause = failure.GetBaseException();
        return cause == failure ? FirstLine(failure) : $"{FirstLine(failure)}: {FirstLine(cause)}";

        static string FirstLine(Exception said) => said.Message.Split('\n', 2)[0].TrimEnd();
    }

    /// <summary>Rejections such as full, too large or fenced are valid responses, not outages.</summary>
    private static bool IsFailure(Exception failure) =>
        failure
            is not (
                OperationCanceledException
                or FencedException
                or StoreChangedException
                or SourceFullException
                or EventTooLargeException
                or UnstorableException
            );

    [LoggerMessage(1, LogLevel.Warning, "{Broken} since {Since}; still retrying: {Words}")]
    private partial void LogFails(string broken, string since, string words);

    [LoggerMessage(2, LogLevel.Information, "Resolved: {Broken}")]
    private partial void LogWorks(string broken);
}

/// <summary>An operation that has been failing for a while.</summary>
/// <param name="What">The operation that fails as a result.</param>
/// <param name="Reason">The underlying error message.</param>
internal sealed record PersistentError(string What, DateTimeOffset Since, string Reason)
{
    public static string Time(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    public override string ToString() => $"{What} since {Time(Since)}: {Reason}";
}

/// <param name="Source">Guards the gateway's writes to the source.</param>
/// <param name="Reading">Guards the consumer's reads from the source.</param>
/// <param name="Store">Guards the consumer's writes. Queries bypass it, because a successful read does not show that writes work.</param>
internal sealed record CircuitBreakers(CircuitBreaker Source, CircuitBreaker Reading, CircuitBreaker Store)
{
    public static CircuitBreakers Create(TimeProvider time, ILogger<CircuitBreakers> log) =>
        new(
            new("events cannot be accepted", time, log),
            new("accepted events cannot be read", time, log),
            new("accepted events cannot be stored", time, log)
        );

    public IEnumerable<(string Name, CircuitBreaker Circuit)> All =>
        [("source", Source), ("reading", Reading), ("store", Store)];

    public IEnumerable<PersistentError> Faults => All.Select(each => each.Circuit.Fault).OfType<PersistentError>();
}
