using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Failover.Core.Detection;
using Failover.Core.Membership;
using Failover.Node.Feed;

namespace Failover.Node.Routing;

/// <summary>The replicas from which this node reads without the primary's lease: for watches and stale reads. Thread-safe.</summary>
internal sealed class ReplicaSources(NodeContext context) : IWatchSources
{
    /// <summary>A reply refreshes the bookmarks, which must be recent enough to resume from if the peer dies.</summary>
    private static readonly TimeSpan MaxHeartbeatInterval = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan ReplyTimeout = WatchServer.HoldFor + TimeSpan.FromSeconds(4);
    private static readonly TimeSpan CheckEvery = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<NodeId, Lazy<Task>> _losses = new();

    /// <summary>The live in-sync replicas: this node's, the primary, the others. Without any, this node's replica in whatever state.</summary>
    public IEnumerable<NodeId> Of(int partition)
    {
        var id = new PartitionId(partition);
        var (view, isHosted) = (context.StateCache.State?.ViewOf(id), context.Replica(id) is not null);
        var inSync = (view?.InSync ?? [])
            .Select(replica => replica.Node)
            .Where(node => node == context.Self ? isHosted : Serves(node))
            .OrderBy(node => (node != context.Self, node != view!.Primary.Node));
        return isHosted ? inSync.DefaultIfEmpty(context.Self) : inSync;
    }

    public IAsyncEnumerable<FeedEvent> Read(NodeId node, WatchRequest request, CancellationToken cancel) =>
        node == context.Self ? Local(request).Read(cancel) : Remote(node, request, cancel);

    public LocalWatch Local(WatchRequest request) => new(context.Feed, request, context.Positions.Of);

    private bool Serves(NodeId peer) =>
        context.PeerStatuses.Peers.GetValueOrDefault(peer) is { Verdict: Verdict.Alive, Report: not null };

    private async IAsyncEnumerable<FeedEvent> Remote(
        NodeId node,
        WatchRequest request,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        var (server, lost) = (context.Directory.Actor(node, WatchServer.Name) ?? ActorRefs.Nobody, LossOf(node));
        var heartbeat = request.Heartbeat / Math.Ceiling(request.Heartbeat / MaxHeartbeatInterval);
        var opening = WatchCodec.Encode(request with { Heartbeat = heartbeat });
        var message = new WatchMessage(Random.Shared.NextInt64(), WatchStep.Open, opening);
        using var batch = new IncomingBatch(context.DataDirectory);
        try
        {
            while (
                await Ask(server, message, lost, cancel).ConfigureAwait(false) is { Step: not WatchStep.Close } reply
            )
            {
                message = new(message.Session, WatchStep.Next);
                if (Receive(batch, reply, out var events) is { } failure)
                {
                    batch.Dispose();
                    yield return new FeedEvent.Unavailable(
                        $"cannot receive a large value from {node}: {failure.Message}"
                    );
                    await Task.Delay(MaxHeartbeatInterval, cancel).ConfigureAwait(false);
                    break;
                }

                foreach (var next in events)
                    yield return next is FeedEvent.Unavailable fault
                        ? new FeedEvent.Unavailable($"{node}: {fault.Detail}")
                        : next;
            }
            yield return new FeedEvent.Interrupted(request.Partitions);
        }
        finally
        {
            server.Tell(new WatchMessage(message.Session, WatchStep.Close), ActorRefs.NoSender);
        }
    }

    /// <param name="events">Empty until the batch is complete.</param>
    private static IOException? Receive(IncomingBatch batch, WatchMessage reply, out List<FeedEvent> events)
    {
        events = [];
        try
        {
            batch.Add(reply.Payload.Span);
            if (reply.Step == WatchStep.Events)
                events = WatchCodec.DecodeEvents(batch.Take());
            return null;
        }
        catch (IOException failure)
        {
            return failure;
        }
    }

    /// <returns>Null if no reply came.</returns>
    private static async Task<WatchMessage?> Ask(
        IActorRef server,
        WatchMessage message,
        Task lost,
        CancellationToken cancel
    )
    {
        var reply = server.Ask<WatchMessage>(message, ReplyTimeout, cancel);
        await Task.WhenAny(reply, lost).ConfigureAwait(false);
        cancel.ThrowIfCancellationRequested();
        return reply.IsCompletedSuccessfully ? await reply.ConfigureAwait(false) : null;
    }

    /// <summary>Completes when the peer's process is gone or silent. One check serves all watches that read from it.</summary>
    private Task LossOf(NodeId peer) => _losses.GetOrAdd(peer, _ => new(() => AwaitLoss(peer))).Value;

    private async Task AwaitLoss(NodeId peer)
    {
        var process = context.Directory.Find(peer)?.Incarnation;
        do await Task.Delay(CheckEvery).ConfigureAwait(false);
        while (
            Serves(peer)
            && context.Directory.Find(peer)?.Incarnation == process
            && !context.System.WhenTerminated.IsCompleted
        );
        _losses.TryRemove(peer, out _);
    }
}
