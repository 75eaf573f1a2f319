using Akka.Actor;

namespace Failover.Node.Replication;

/// <summary>
/// Sends a large request or reply in parts, each when the receiver asks for it. Small messages on the same connection can be sent between
/// the parts.
/// </summary>
internal sealed class PartSender : ReceiveActor
{
    /// <summary>10 ms at 100 Mbit/s.</summary>
    private const int RequestPartBytes = 128 * 1024;
    private const int ReplyPartBytes = 2 << 20;

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public PartSender(IActorRef receiver, long id, ReadOnlyMemory<byte> whole, int partBytes)
    {
        var rest = whole;
        SetReceiveTimeout(Timeout);
        Receive<NextPart>(_ => SendPart(Sender));
        Receive<ReceiveTimeout>(_ => Context.Stop(Self));
        ReceiveAny(reply =>
        {
            Context.Parent.Forward(reply);
            Context.Stop(Self);
        });
        SendPart(receiver);

        void SendPart(IActorRef to)
        {
            var part = rest[..Math.Min(partBytes, rest.Length)];
            rest = rest[part.Length..];
            if (part.IsEmpty)
                Context.Stop(Self);
            else
                to.Tell(new RequestPart(id, whole.Length, part));
        }
    }

    /// <summary>Its parent receives the reply.</summary>
    public static Props ForRequest(IActorRef receiver, Request request) =>
        Create(receiver, request.Id, RequestPart.Whole(request), RequestPartBytes);

    /// <summary>It stops when the receiver has confirmed the last part.</summary>
    public static Props ForReply(IActorRef receiver, long id, Bytes reply) =>
        Create(receiver, id, reply.Memory, ReplyPartBytes);

    public static bool IsLargeRequest(int size) => size > 2 * RequestPartBytes;

    public static bool IsLargeReply(int size) => size > 96 * 1024;

    private static Props Create(IActorRef receiver, long id, ReadOnlyMemory<byte> whole, int partBytes) =>
        Props.Create<PartSender>(receiver, id, whole, partBytes);
}

/// <summary>Joins the parts, and passes the message to its parent as if it had arrived in one piece.</summary>
internal sealed class PartCollector : ReceiveActor
{
    private byte[] _whole = [];
    private int _held;

    public PartCollector(bool isReply)
    {
        SetReceiveTimeout(PartSender.Timeout);
        Receive<RequestPart>(part => OnPart(part, isReply));
        Receive<ReceiveTimeout>(_ => Context.Stop(Self));
    }

    public static Response Reply(long id, ReadOnlyMemory<byte> whole) =>
        new(id, new Core.Replication.RequestOutcome.Written(new CommandResult.Reply(new Bytes(whole)), Epoch.None));

    private void OnPart(RequestPart part, bool isReply)
    {
        if (_held == 0)
            _whole = new byte[part.Length];
        part.Content.CopyTo(_whole.AsMemory(_held));
        _held += part.Content.Length;
        if (_held < _whole.Length || isReply)
            Sender.Tell(new NextPart(part.Id));
        if (_held < _whole.Length)
            return;
        Context.Parent.Forward(isReply ? Reply(part.Id, _whole) : RequestPart.Joined(_whole));
        Context.Stop(Self);
    }
}
