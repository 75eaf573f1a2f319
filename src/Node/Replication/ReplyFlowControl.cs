using Akka.Actor;

namespace Failover.Node.Replication;

/// <summary>
/// Limits the large replies in flight to each node: while its window is full, its commands wait. Only the replica's actor uses it.
/// </summary>
/// <param name="submit">Takes a request that has waited.</param>
internal sealed class ReplyFlowControl(
    MonotonicClock clock,
    IActorContext owner,
    Action<Request.Write, IActorRef> submit
)
{
    private const int WindowBytes = 8 << 20;

    private readonly Dictionary<Address, Window> _windows = [];

    /// <summary>Sent to the owner, which calls <see cref="OnSent"/>.</summary>
    public sealed record Sent(Address To, int Bytes);

    /// <returns>False if the request may be submitted now.</returns>
    public bool TryHold(Request.Write request, IActorRef sender)
    {
        if (
            request.Command is not Command.Execute
            || !_windows.TryGetValue(sender.Path.Address, out var window)
            || !window.IsFull
        )
            return false;

        while (window.Waiting.TryPeek(out var oldest) && clock.Now - oldest.At > DataActor.RetryInterval)
            window.Waiting.Dequeue();
        window.Waiting.Enqueue((sender, request, clock.Now));
        return true;
    }

    public void Send(IActorRef receiver, long id, Bytes reply)
    {
        var node = receiver.Path.Address;
        if (!_windows.TryGetValue(node, out var window))
            _windows[node] = window = new Window();
        window.Bytes += reply.Length;
        owner.WatchWith(owner.ActorOf(PartSender.ForReply(receiver, id, reply)), new Sent(node, reply.Length));
    }

    public void OnSent(Sent sent)
    {
        var window = _windows[sent.To];
        window.Bytes -= sent.Bytes;
        while (!window.IsFull && window.Waiting.TryDequeue(out var next))
            submit(next.Request, next.Sender);
    }

    /// <summary>The large replies that one node has not confirmed yet, and its requests that wait for them.</summary>
    private sealed class Window
    {
        public long Bytes { get; set; }
        public bool IsFull => Bytes >= WindowBytes;
        public Queue<(IActorRef Sender, Request.Write Request, Instant At)> Waiting { get; } = new();
    }
}
