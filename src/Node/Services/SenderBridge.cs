using Akka.Actor;

namespace Failover.Node.Services;

/// <summary>
/// Represents a primary actor's proxy in the application's own actor system. Other nodes cannot reply to an address in that system, so each
/// sender gets a relay in the node's.
/// </summary>
internal sealed class SenderBridge : ReceiveActor, IWithTimers
{
    private const string AskPrefix = "failover-ask-";

    /// <summary>For senders that cannot be watched: an <c>Ask</c>, or an actor on another machine.</summary>
    private static readonly TimeSpan IdleLifetime = TimeSpan.FromMinutes(10);

    private readonly Dictionary<IActorRef, IActorRef> _relays = [];
    private long _asks;

    public SenderBridge(IActorRef proxy)
    {
        Receive<Ended>(ended =>
        {
            Timers.Cancel(ended.Sender);
            if (_relays.Remove(ended.Sender, out var relay))
                relay.Tell(PoisonPill.Instance);
        });
        ReceiveAny(message => proxy.Tell(message, IsReachable(Sender) ? Sender : RelayOf(Sender)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private sealed record Ended(IActorRef Sender);

    /// <summary>Whether the actor represents an <c>Ask</c> from the application's system.</summary>
    public static bool RelaysAsk(IActorRef actor) => actor.Path.Name.StartsWith(AskPrefix, StringComparison.Ordinal);

    private static bool IsReachable(IActorRef sender) =>
        sender.IsNobody() || (sender as IInternalActorRef)?.Provider == ((ExtendedActorSystem)Context.System).Provider;

    private IActorRef RelayOf(IActorRef sender)
    {
        var canWatch = sender is IActorRefScope { IsLocal: true } && !PendingAsks.IsAsk(sender);
        if (!canWatch)
            Timers.StartSingleTimer(sender, new Ended(sender), IdleLifetime);
        if (_relays.TryGetValue(sender, out var relay))
            return relay;
        if (canWatch)
            Context.WatchWith(sender, new Ended(sender));
        var name = PendingAsks.IsAsk(sender) ? $"{AskPrefix}{++_asks}" : null;
        return _relays[sender] = Context.ActorOf(ActorProps.Of<Relay>(sender), name);
    }

    private sealed class Relay(IActorRef target) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            // An answer to the reply must pass the bridge too.
            target.Tell(message, Context.Parent);
            if (PendingAsks.IsAsk(target))
                Context.Parent.Tell(new Ended(target));
        }
    }
}
