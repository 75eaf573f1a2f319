using Failover.Logs.Sources;
using Failover.Logs.Stores;
using Failover.Node;

namespace Failover.Logs;

/// <summary>Runs on the primary only: brings what waits in the source into the store, from where the consumer before has stopped.</summary>
internal sealed partial class Consumer(
    ISource source,
    Store store,
    SetAsideFile aside,
    Circuits circuits,
    LogMetrics metrics,
    LogSettings settings,
    TimeProvider time,
    ILogger<Consumer> log
) : IPrimaryService
{
    /// <summary>When the consumer before has stored something; null once this one has.</summary>
    private DateTimeOffset? _before;

    /// <exception cref="FencedException">There is a newer one.</exception>
    public async Task RunAsync(PrimaryTerm term)
    {
        var reached = await circuits.Store.Insist(c => store.Begin(term.Epoch, settings.Node, c), term.Lost);
        LogBegins(term.Epoch, reached.Processed);
        _before = reached.StoredAt;
        var positions = reached.Positions.ToDictionary();
        await circuits.Reading.Insist(c => StoreAll(positions, term.Epoch, c), term.Lost);
    }

    /// <summary>Ends only when the source fails. It can be called again then.</summary>
    /// <param name="positions">Up to where everything is stored; kept true.</param>
    private async Task<bool> StoreAll(Dictionary<string, long> positions, long epoch, CancellationToken cancellation)
    {
        await foreach (var batch in source.Read(positions.ToDictionary(), cancellation))
        {
            circuits.Reading.Works();
            await Store(batch, epoch, cancellation);
            positions[batch.Partition] = batch.Position;
            source.Release(batch.Partition, batch.Position);
        }

        return true;
    }

    private async Task Store(Batch batch, long epoch, CancellationToken cancellation)
    {
        await SetAside(batch.Refused, cancellation);
        while (true)
        {
            var now = time.GetUtcNow();
            var gap = Gap(_before, batch.Events is [var first, ..] ? first.Timestamp : null, now);
            try
            {
                var stored = await circuits.Store.Insist(c => store.Write(batch, epoch, now, gap, c), cancellation);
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

    /// <summary>Before the position behind them is stored: after a crash they may be there twice, but never be missing.</summary>
    private async Task SetAside(IReadOnlyList<Refused> refused, CancellationToken cancellation)
    {
        if (refused.Count == 0)
            return;
        var isFirst = aside.Count == 0;
        await circuits.Store.Insist(
            _ =>
            {
                aside.Add(refused);
                return Task.FromResult(refused.Count);
            },
            cancellation
        );
        metrics.SetAside(refused.Count);
        if (isFirst)
            LogSetAside(aside.Path, refused[0].Reason);
    }

    /// <summary>How long nothing was stored although there was something: since the last transaction, or since the first event after it.</summary>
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
}
