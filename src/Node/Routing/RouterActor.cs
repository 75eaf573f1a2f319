using Akka.Actor;
using Failover.Core.Membership;
using Failover.Core.Nodes;
using Failover.Node.Membership;
using Failover.Node.Replication;

namespace Failover.Node.Routing;

/// <summary>The host of this node's <see cref="Router"/>, on the thread of the replicas.</summary>
internal sealed class RouterActor : ReceiveActor, IRouterHost
{
    private readonly RouterStation _router;
    private readonly PeerDirectory _directory;
    private readonly MonotonicClock _clock;
    private readonly WakeUp _wakeUp;

    /// <param name="self">This node.</param>
    /// <param name="incarnation">The run of its process.</param>
    /// <param name="directory">Where the others are.</param>
    /// <param name="clock">The node's.</param>
    /// <param name="reached">How far a partition's log is known to have come; null if nothing was heard of it.</param>
    public RouterActor(
        NodeId self,
        Incarnation incarnation,
        PeerDirectory directory,
        MonotonicClock clock,
        Func<PartitionId, Position?> reached
    )
    {
        (_directory, _clock) = (directory, clock);
        var router = new Router(self, incarnation, node => directory.Find(node) is not null, reached);
        _router = new RouterStation(router, this);
        _wakeUp = new WakeUp(Context.System.Scheduler, clock, Self, RouterInput.DeadlineReached.Instance);

        Receive<Answer>(m => _router.Tell(new RouterInput.Answered(m.Id, m.Outcome)));
        Receive<Submission>(m => _router.Tell(new RouterInput.Submitted(m)));
        Receive<MapPart>(OnMapPart);
        Receive<RouterInput>(_router.Tell);
    }

    public Instant Now => _clock.Now;

    public WallTime WallNow => _clock.WallNow;

    public void WakeRouter(Instant? at) => _wakeUp.At(at);

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(RouterInput));

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _wakeUp.At(null);
        foreach (var errand in _router.Router.Errands.ToArray())
            ((Submission)errand).End(new RoutedAnswer.TimedOut("this node is stopping"));
    }

    private void OnMapPart(MapPart part)
    {
        // Nobody waits for the rest of a map that was asked for anew.
        if (!part.Final && _router.Router.Awaits(part.Id))
            Sender.Tell(new NextPart(part.Id));
        _router.Tell(new RouterInput.PartCame(part.Id, part.Entries, part.Final) { Chunk = part.Chunk });
    }

    public void Perform(RouterEffect effect)
    {
        switch (effect)
        {
            case RouterEffect.Ask ask:
                if (_directory.Actor(ask.Node, ActorNames.Data(ask.Errand.Partition)) is { } replica)
                    Bring(((Submission)ask.Errand).Request, ask.Errand.Size, replica);
                break;
            case RouterEffect.End end:
                ((Submission)end.Errand).End(end.Answer);
                break;
            default:
                throw new System.Diagnostics.UnreachableException($"Unhandled effect: {effect}");
        }
    }

    private static void Bring(Request request, int size, IActorRef replica)
    {
        if (
            RequestSender.IsFor(size)
            && !replica.Path.Address.HasLocalScope
            && Passport.Of(Context.System).Level >= Level.Named
        )
            Context.ActorOf(RequestSender.Props(replica, request));
        else
            replica.Tell(request);
    }
}
