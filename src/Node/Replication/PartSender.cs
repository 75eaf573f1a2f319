using Akka.Actor;
using Failover.Core.Store;

namespace Failover.Node.Replication;

/// <summary>
/// Sends a large request, reply or map in parts, each when the receiver asks for it. Small messages on the same connection can be sent
/// between the parts.
/// </summary>
internal sealed class PartSender : ReceiveActor
{
    /// <summary>10 ms at 100 Mbit/s.</summary>
    private const int RequestPartBytes = 128 * 1024;
    private const int ReplyPartBytes = 2 << 20;
    private const int MapPartBytes = 1 << 20;

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly IEnumerator<IWireMessage> _rest;

    public PartSender(IActorRef receiver, IEnumerable<IWireMessage> parts)
    {
        _rest = parts.GetEnumerator();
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
            var part = _rest.MoveNext() ? _rest.Current : null;
            if (part is not null)
                to.Tell(part);
            // The receiver does not confirm the end of a map.
            if (part is null or MapPart { Final: true })
                Context.Stop(Self);
        }
    }

    /// <summary>Its parent receives the reply.</summary>
    public static Props ForRequest(IActorRef receiver, Request request) =>
        Create(receiver, Split(request.Id, RequestPart.Whole(request), RequestPartBytes));

    /// <summary>It stops when the receiver has confirmed the last part.</summary>
    public static Props ForReply(IActorRef receiver, long id, Bytes reply) =>
        Create(receiver, Split(id, reply.Memory, ReplyPartBytes));

    /// <summary>Each part is encoded when it is needed, so that neither side holds the map twice.</summary>
    /// <param name="map">It is unpinned when the sender stops.</param>
    public static Props ForMap(IActorRef receiver, long id, StoredMap map) => Create(receiver, Split(id, map));

    public static bool IsLargeRequest(int size) => size > 2 * RequestPartBytes;

    public static bool IsLargeReply(int size) => size > 96 * 1024;

    protected override void PostStop() => _rest.Dispose();

    private static Props Create(IActorRef receiver, IEnumerable<IWireMessage> parts) =>
        ActorProps.Of<PartSender>(receiver, parts);

    private static IEnumerable<MapPart> Split(long id, StoredMap map)
    {
        try
        {
            foreach (var chunk in MapCodec.Encode(map, MapPartBytes))
                yield return new MapPart(id, [], Final: false) { Chunk = new Bytes(chunk.ToArray()) };
        }
        finally
        {
            map.Unpin();
        }

        yield return new MapPart(id, [], Final: true);
    }

    private static IEnumerable<RequestPart> Split(long id, ReadOnlyMemory<byte> whole, int partBytes)
    {
        for (var at = 0; at < whole.Length; at += partBytes)
            yield return new RequestPart(id, whole.Length, whole.Slice(at, Math.Min(partBytes, whole.Length - at)));
    }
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
