using System.Globalization;
using Failover.Logs.Sources;
using Failover.Logs.Stores;
using Polly;
using Polly.CircuitBreaker;
using Polly.Retry;

namespace Failover.Logs;

/// <summary>The way by which events reach a source or a store. After three failures in a row nobody waits there in vain for a moment.</summary>
/// <remarks>
/// Any thread may use it. Polly's own breaker counts failures by the time in which they happen: calls that wait seconds for each
/// do not have enough of them, and after a busy minute it takes many.
/// </remarks>
/// <param name="broken">The work that is not possible while it fails, for people.</param>
internal sealed partial class CircuitBreaker(string broken, TimeProvider time, ILogger log)
{
    private const int Tolerated = 2;
    private static readonly TimeSpan Break = TimeSpan.FromSeconds(0.5);

    /// <summary>A restart, or a standby that takes over, is done by then.</summary>
    private static readonly TimeSpan Passing = TimeSpan.FromSeconds(3);

    /// <summary>Nobody knows how a way is that has not been tried for so long.</summary>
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
    private string? _told;

    /// <summary><c>closed</c>: all is well; <c>open</c>; <c>half-open</c>: the next one tries.</summary>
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

    /// <summary>The failure that has lasted for a while; null if there is none.</summary>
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

    /// <exception cref="BrokenCircuitException">It is open.</exception>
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

    /// <summary>Tries again until it succeeds, with growing pauses.</summary>
    public async Task<T> Insist<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellation)
    {
        try
        {
            return await _untilDone.ExecuteAsync(c => new ValueTask<T>(Try(call, c)), cancellation);
        }
        catch (OperationCanceledException)
        {
            // It is another node's turn: failures happen there.
            lock (_gate)
                (_failures, _told) = (0, null);
            throw;
        }
    }

    /// <summary>An attempt has succeeded.</summary>
    public void Works()
    {
        lock (_gate)
        {
            if (_told is not null)
                LogWorks(broken);
            (_failures, _told) = (0, null);
        }
    }

    private void Fails(Exception failure)
    {
        lock (_gate)
        {
            if (_failures++ == 0)
                _since = time.GetUtcNow();
            (_failedAt, _words) = (time.GetTimestamp(), WordsOf(failure));
            // It is tried every second, and always says the same.
            if (!Lasts || _told == _words)
                return;
            _told = _words;
            LogFails(broken, PersistentError.Time(_since), _words);
        }
    }

    /// <summary>The other side's words, in one line.</summary>
    private static string WordsOf(Exception failure)
    {
        var cause = failure.GetBaseException();
        return cause == failure ? FirstLine(failure) : $"{FirstLine(failure)}: {FirstLine(cause)}";

        static string FirstLine(Exception said) => said.Message.Split('\n', 2)[0].TrimEnd();
    }

    /// <summary>That something is full, too large or fenced off is an answer.</summary>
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

/// <summary>Something that has failed each time for a while.</summary>
/// <param name="What">Is not possible.</param>
/// <param name="Reason">In the other side's words.</param>
internal sealed record PersistentError(string What, DateTimeOffset Since, string Reason)
{
    public static string Time(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    public override string ToString() => $"{What} since {Time(Since)}: {Reason}";
}

/// <param name="Source">Passed by what the gateway writes.</param>
/// <param name="Reading">Passed by what the consumer reads from there.</param>
/// <param name="Store">Passed by what the consumer writes. A node that only reads there does not know whether writing works.</param>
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
