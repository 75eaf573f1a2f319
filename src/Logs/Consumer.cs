using Failover.Logs.Sources;
using Failover.Logs.Stores;
using Failover.Node;

namespace Failover.Logs;

/// <summary>Runs only on the primary. Copies events from the source to the store, resuming where the previous consumer stopped.</summary>
internal sealed partial class Consumer(
    ISource source,
    Store store,
    DeadLetterFile deadLetters,
    LossFile losses,
    CircuitBreakers circuits,
    LogMetrics metrics,
    LogSettings settings,
    TimeProvider time,
    ILogger<Consumer> log
) : IPrimaryService
{
    /// <summary>How often the store is checked for lost transactions. A write notices only those of its own partition.</summary>
    public static readonly TimeSpan VerifyEvery = TimeSpan.FromSeconds(1);

    /// <summary>The positions that the store has confirmed.</summary>
    private volatile ImmutableDictionary<string, long> _stored = [];

    /// <summary>When the previous consumer last stored events; null once this one has.</summary>
    private DateTimeOffset? _before;

    /// <exception cref="FencedException">A newer consumer has started.</exception>
    public async Task RunAsync(PrimaryTerm term)
    {
        var reached = await Begin(term);
        LogBegins(term.Epoch, reached.Processed);
        _before = reached.StoredAt;
        ImmutableDictionary<string, long> origins = [];
        while (true)
        {
            _stored = reached.Positions.ToImmutableDictionary();
            await ConsumeUntilStoreChanges(origins, term);
            reached = await Begin(term);
            if (reached.Behind(_stored) is [_, ..] behind)
            {
                metrics.RolledBack();
                LogRolledBack(string.Join(", ", behind));
            }

            // A store that lost everything is not a new one: read from 0, so that events deleted from the source count as lost.
            if (reached.Positions.Count == 0)
                origins = origins.SetItems(_stored.Select(each => KeyValuePair.Create(each.Key, 0L)));
        }
    }

    /// <summary>A superseded consumer soon loses its term. If the fencing persists, it is a failure, which the breaker reports.</summary>
    private Task<Progress> Begin(PrimaryTerm term) =>
        circuits.Store.Insist(
            async cancellation =>
            {
                try
                {
                    return await store.Begin(term.Epoch, settings.Node, cancellation);
                }
                catch (FencedException)
                {
                    throw new InvalidOperationException(
                        $"the store has a newer epoch than this formation's {term.Epoch}; if no other formation uses it, run: update log_consumer set epoch = 0"
                    );
                }
            },
            term.Lost
        );

    /// <param name="origins">Where to read the partitions for which the store has no position.</param>
    private async Task ConsumeUntilStoreChanges(ImmutableDictionary<string, long> origins, PrimaryTerm term)
    {
        using var round = CancellationTokenSource.CreateLinkedTokenSource(term.Lost);
        Task[] both =
        [
            Verify(term.Epoch, round.Token),
            // Files and SQLite complete synchronously, so this call may not return while there is a backlog.
            Task.Run(() =>
                circuits.Reading.Insist(c => StoreAll(origins.SetItems(_stored), term.Epoch, c), round.Token)
            ),
        ];
        var first = await Task.WhenAny(both);
        await round.CancelAsync();
        await Task.WhenAll(both).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    /// <summary>Returns when the store no longer holds what it has confirmed.</summary>
    private async Task Verify(long epoch, CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(VerifyEvery, time);
        while (await timer.WaitForNextTickAsync(cancellation))
        {
            try
            {
                if (!await store.Holds(epoch, _stored, cancellation))
                    return;
            }
            catch (Exception) when (!cancellation.IsCancellationRequested)
            {
                // The status and the next write report this. The breaker is bypassed, because a successful read would close it.
            }
        }
    }

    /// <summary>Returns when a write finds the store changed. If the source fails, it can be called again.</summary>
    private async Task<bool> StoreAll(
        IReadOnlyDictionary<string, long> from,
        long epoch,
        CancellationToken cancellation
    )
    {
        try
        {
            await foreach (var batch in source.Read(from, cancellation))
            {
                circuits.Reading.Works();
                await Store(batch, epoch, cancellation);
                _stored = _stored.SetItem(batch.Partition, batch.Position);
                source.Release(batch.Partition, batch.Position);
            }
        }
        catch (StoreChangedException)
        {
            // The caller resumes at the store's positions.
        }

        return true;
    }

    private async Task Store(Batch batch, long epoch, CancellationToken cancellation)
    {
        if (batch.Loss is { } loss)
            await Report(loss, cancellation);
        await SetAside(batch.Refused, cancellation);
        long? from = _stored.TryGetValue(batch.Partition, out var position) ? position : null;
        while (true)
        {
            var now = time.GetUtcNow();
            var gap = batch.Events is [var first, ..] ? Gap(_before, first.Timestamp, now) : null;
            try
            {
                var stored = await circuits.Store.Insist(
                    c => store.Write(batch, from, epoch, now, gap, c),
                    cancellation
                );
                if (gap is not null)
                    _before = null;
                metrics.Stored(stored, batch.Events.Count - stored);
                return;
            }
            catch (UnstorableException unstorable)
            {
                await SetAside(unstorable.Refused, cancellation);
                var refused = unstorable.Refused.Select(each => each.Event).ToHashSet();
                batch = batch with { Events = [.. batch.Events.Where(one => !refused.Contains(one))] };
            }
        }
    }

    /// <summary>Call it before storing the position after the loss, so that a crash cannot hide the loss.</summary>
    private async Task Report(Loss loss, CancellationToken cancellation)
    {
        if (!await circuits.Store.Insist(_ => Task.FromResult(losses.Add(loss)), cancellation))
            return;
        metrics.Lost(loss.Count ?? 0);
        LogLoss(loss.Reason, losses.Path);
    }

    /// <summary>Call it before storing the position after these records: a crash may then duplicate them, but not lose them.</summary>
    private async Task SetAside(IReadOnlyList<Refused> refused, CancellationToken cancellation)
    {
        if (refused.Count == 0)
            return;
        var isFirst = deadLetters.Count == 0;
        await circuits.Store.Insist(
            _ =>
            {
                deadLetters.Add(refused);
                return Task.FromResult(refused.Count);
            },
            cancellation
        );
        metrics.SetAside(refused.Count);
        if (isFirst)
            LogSetAside(deadLetters.Path, refused[0].Reason);
    }

    /// <summary>How long events waited with nothing stored: since the last transaction, or since the first event after it.</summary>
    private static TimeSpan? Gap(DateTimeOffset? before, DateTimeOffset? waitedSince, DateTimeOffset now) =>
        before is null ? null
        : waitedSince > before && waitedSince < now ? now - waitedSince
        : now - before;

    [LoggerMessage(1, LogLevel.Information, "Consuming in epoch {Epoch}; {Processed} events are already stored")]
    private partial void LogBegins(long epoch, long processed);

    [LoggerMessage(
        2,
        LogLevel.Warning,
        "Records that cannot be stored are set aside in {File}. First reason: {Reason}"
    )]
    private partial void LogSetAside(string file, string reason);

    [LoggerMessage(
        3,
        LogLevel.Warning,
        "The store has lost transactions; reading again from its positions: {Partitions}"
    )]
    private partial void LogRolledBack(string partitions);

    [LoggerMessage(4, LogLevel.Error, "Accepted events are missing: {Reason}. Delete {File} to acknowledge")]
    private partial void LogLoss(string reason, string file);
}
