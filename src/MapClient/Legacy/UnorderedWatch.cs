using System.Net.ServerSentEvents;
using Failover.Client.Api;
using Failover.Client.Watches;
using Failover.Node;

namespace Failover.Client.Legacy;

/// <summary>
/// Watches through a node of ae7d4e1 or older. Its events have no position, may skip values and may be stale, so each only prompts
/// a read from the primary.
/// </summary>
internal sealed class UnorderedWatch(
    FormationClient client,
    WatchTarget target,
    KnownKeys? known,
    Func<WatchEvent, CancellationToken, Task> deliver,
    TimeProvider time
)
{
    private const int RereadsPerProbe = 8;

    /// <summary>No key has this version, so the key is polled until the node reports it. A node of 3f90a65 never does.</summary>
    private const long Unreported = -1;

    private static readonly TimeSpan RereadEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Keys for which the read and the node's last event disagree. If the node reported "absent" and the read found a short-lived value,
    /// the node may never see that value and never report its deletion. These keys are read again until both agree.
    /// </summary>
    private readonly Dictionary<string, (long Reported, long Delivered)> _unsettled = [];

    /// <summary>Reads the watched key once, for nodes that refuse the stream.</summary>
    public async Task PollAsync(CancellationToken cancel) =>
        await deliver(await ReadAsync(target.Text, cancel).ConfigureAwait(false), cancel).ConfigureAwait(false);

    /// <summary>Returns when the stream ends, or the node has lost contact with the primary.</summary>
    public async Task FollowAsync(Uri node, SseParser<WatchEvent?> parser, CancellationToken cancel)
    {
        await deliver(new(MapChangeKind.Gap), cancel).ConfigureAwait(false);
        if (!target.IsPrefix)
            await SettleAsync(target.Text, Unreported, cancel).ConfigureAwait(false);

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var events = parser.EnumerateAsync(stop.Token).GetAsyncEnumerator(stop.Token);
        var next = events.MoveNextAsync().AsTask();
        try
        {
            for (
                var round = 1;
                round % RereadsPerProbe != 0 || await IsConnectedAsync(node, cancel).ConfigureAwait(false);
                round++
            )
            {
                var tick = Task.Delay(RereadEvery, time, stop.Token);
                while (await Task.WhenAny(tick, next).ConfigureAwait(false) == next)
                {
                    if (!await next.ConfigureAwait(false))
                        return;
                    await HandleAsync(events.Current.Data, cancel).ConfigureAwait(false);
                    next = events.MoveNextAsync().AsTask();
                }
                await tick.ConfigureAwait(false);
                // Behind a load balancer the probe may reach another node than the stream, which could be frozen.
                if (!target.IsPrefix && _unsettled.Count == 0 && (round + 1) % RereadsPerProbe == 0)
                    await PollAsync(cancel).ConfigureAwait(false);
                foreach (var (key, (reported, _)) in _unsettled.ToArray())
                    await SettleAsync(key, reported, cancel).ConfigureAwait(false);
            }
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await events.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task HandleAsync(WatchEvent? reported, CancellationToken cancel)
    {
        if (reported is { Key: { } key })
        {
            var isKnown = !_unsettled.ContainsKey(key) && known?.Has(reported) == true;
            await (isKnown ? deliver(reported, cancel) : SettleAsync(key, reported.Version, cancel)).ConfigureAwait(
                false
            );
        }
        else if (reported?.Kind == MapChangeKind.Complete)
        {
            foreach (var unlisted in known?.Unlisted.ToArray() ?? [])
                await SettleAsync(unlisted, 0, cancel).ConfigureAwait(false);
            await deliver(reported, cancel).ConfigureAwait(false);
        }
    }

    private async Task SettleAsync(string key, long reported, CancellationToken cancel)
    {
        var current = await ReadAsync(key, cancel).ConfigureAwait(false);
        if (!_unsettled.Remove(key, out var before) || before.Delivered != current.Version)
            await deliver(current, cancel).ConfigureAwait(false);
        if (current.Version != reported)
            _unsettled[key] = (reported, current.Version);
    }

    private async Task<bool> IsConnectedAsync(Uri node, CancellationToken cancel) =>
        await client.AskAsync(node, "/kv-store/v1/kv?limit=1", ProbeTimeout, cancel).ConfigureAwait(false)
            is { Status: < 500 };

    private async Task<WatchEvent> ReadAsync(string key, CancellationToken cancel)
    {
        var request = new ApiRequest(HttpMethod.Get, ApiRequest.PathOf(key));
        while (true)
        {
            try
            {
                var answer = await client.SendAsync(request, cancel).ConfigureAwait(false);
                if (answer.IsMissing)
                    return new(MapChangeKind.Deleted, key);
                if (answer.IsSuccess)
                    return WatchEvent.Parse(answer.Body.Span) with { Key = key };
                if (!FormationClient.IsPassing(answer, request))
                    throw answer.ToException();
            }
            catch (MapException outage) when (outage.Reason == "no-primary")
            {
                // A watch outlasts an outage of any length.
            }
        }
    }
}
