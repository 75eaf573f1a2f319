using Akka.Actor;
using Failover.Core.Drivers;
using Failover.Core.Membership;
using Failover.Core.Replication;
using Failover.Node.Membership;
using Failover.Node.Replication;

namespace Failover.Node.Routing;

/// <summary>Hosts this node's <see cref="Router"/>, on the replicas' thread.</summary>
internal sealed class RouterActor : ReceiveActor, IRouterHost
{
    private readonly RouterDriver _router;
    private readonly PeerDirectory _directory;
    private readonly MonotonicClock _clock;
    private readonly DeadlineTimer _timer;
    private readonly IActorContext _context = Context;
    private readonly NodeId _node;
    private readonly LocalRoutes _local;

    /// <param name="self">This node.</param>
    /// <param name="incarnation">The incarnation of this process.</param>
    /// <param name="directory">The peers' addresses.</param>
    /// <param name="clock">The node's clock.</param>
    /// <param name="reached">A partition's latest known log position; null if none is known.</param>
    /// <param name="clockOf">A peer's clock, from its last heartbeat.</param>
    public RouterActor(
        NodeId self,
        Incarnation incarnation,
        PeerDirectory directory,
        MonotonicClock clock,
        Func<PartitionId, Position?> reached,
        Func<NodeId, ClockSample?> clockOf,
        LocalRoutes local
    )
    {
        (_node, _directory, _clock, _local) = (self, directory, clock, local);
        var router = new Router(self, incarnation, node => directory.Find(node) is not null, reached)
        {
            Clocks = new(clockOf),
        };
        local.Router = _router = new RouterDriver(router, this);
        ReplicaChannel.Of(Context.System).SetRouter(self, Self);
        ReplicaChannel.Of(Context.System).Answered = m => local.Router?.Tell(new RouterInput.Answered(m.Id, m.Outcome));
        _timer = new DeadlineTimer(Context.System.Scheduler, clock, Self, RouterInput.DeadlineReached.Instance);

        Receive<Response>(m => _router.Tell(new RouterInput.Answered(m.Id, m.Outcome)));
        Receive<RoutedRequest>(m => _router.Tell(new RouterInput.Submitted(m)));
        Receive<RequestPart>(OnReplyPart);
        Receive<MapPart>(OnMapPart);
        Receive<RouterInput>(_router.Tell);
    }

    public Instant Now => _clock.Now;

    public WallTime WallNow => _clock.WallNow;

    public void WakeRouter(Instant? at) => _timer.At(at);

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(RouterInput));

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _local.Router = null;
        _timer.At(null);
        foreach (var request in _router.Router.PendingRequests.ToArray())
            ((RoutedRequest)request).End(new RoutingResult.TimedOut("this node is stopping"));
    }

    private void OnReplyPart(RequestPart part)
    {
        if (part.Content.Length < part.Length)
        {
            Context.ActorOf(ActorProps.Of<PartCollector>(true)).Forward(part);
            return;
        }

        Sender.Tell(new NextPart(part.Id));
        Self.Tell(PartCollector.Reply(part.Id, part.Content));
    }

    private void OnMapPart(MapPart part)
    {
        // Do not fetch the rest of a map whose request has been retried.
        if (_router.Router.Find(part.Id) is not { } request)
            return;
        if (request is Submission { Spool: { } spool } && part.Chunk.Length > 0)
        {
            // After a failure too, so that the request ends and its caller gets the error.
            var next = new NextPart(part.Id);
            spool.Add(part.Id, part.Chunk).PipeTo(Sender, Self, success: () => next, failure: _ => next);
            _router.Tell(new RouterInput.PartReceived(part.Id, part.Entries, IsLast: false));
        }
        else if (WhyNotCollect(request) is { } reason)
        {
            _router.Tell(new RouterInput.Answered(part.Id, new RequestOutcome.Refused(RefusalKind.Overloaded, reason)));
        }
        else
        {
            if (!part.Final)
                Sender.Tell(new NextPart(part.Id));
            _router.Tell(new RouterInput.PartReceived(part.Id, part.Entries, part.Final) { Chunk = part.Chunk });
        }
    }

    /// <summary>Large values are collected here before they are rendered. The read with the most data continues as long as it fits.</summary>
    private string? WhyNotCollect(PendingRequest request)
    {
        if (_local.Memory is not { } memory)
            return null;
        if (CollectedBytes(request) > memory.SnapshotCapacity)
            return $"the data does not fit into this node's free memory; read it through the primary of partition {request.Partition}";
        var reads = _router.Router.PendingRequests.Where(pending => pending.IsLarge).ToArray();
        return
            request.IsLarge && reads.Sum(CollectedBytes) > memory.PieceBytes && reads.MaxBy(CollectedBytes) != request
            ? "this node is receiving too many large values"
            : null;
    }

    private static long CollectedBytes(PendingRequest request) => request.Parts.Sum(part => (long)part.Chunk.Length);

    public void Perform(RouterEffect effect)
    {
        switch (effect)
        {
            case RouterEffect.Ask ask:
                var asking = (RoutedRequest)ask.Request;
                asking.Trace?.Attempt(ask.Node);
                var request = asking.NextAttempt();
                if (
                    ask.Node == _node
                    && request is Request.Write write
                    && _local.Replicas[request.Partition.Value] is { } local
                )
                    local.Submit(write);
                else if (TrySendDirectly(ask, request))
                    break;
                else if (_directory.Actor(ask.Node, ActorNames.Data(ask.Request.Partition)) is { } replica)
                    Send(request, ask.Request.Size, replica);
                break;
            case RouterEffect.End end:
                var ended = (RoutedRequest)end.Request;
                ended.Trace?.End(ended.Kind, ended.Partition, end.Answer);
                ended.End(end.Answer);
                break;
            default:
                throw new System.Diagnostics.UnreachableException($"Unhandled effect: {effect}");
        }
    }

    private bool TrySendDirectly(RouterEffect.Ask ask, Request request) =>
        request is Request.Write or Request.Read { IsProbe: false }
        && !PartSender.IsLargeRequest(ask.Request.Size)
        && _directory.TryAsk(ask.Node, request);

    private void Send(Request request, int size, IActorRef replica)
    {
        if (PartSender.IsLargeRequest(size) && !replica.Path.Address.HasLocalScope)
            _context.ActorOf(PartSender.ForRequest(replica, request));
        else
            replica.Tell(request, _context.Self);
    }
}
