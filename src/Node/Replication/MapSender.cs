using Akka.Actor;
using Failover.Core.Store;

namespace Failover.Node.Replication;

/// <summary>Sends one map in parts, each when the receiver asks for it, so that neither side holds it twice.</summary>
internal sealed class MapSender : ReceiveActor
{
    private const int PartBytes = 1 << 20;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly IActorRef _receiver;
    private readonly long _id;
    private readonly IEnumerator<ReadOnlyMemory<byte>> _chunks;

    public MapSender(IActorRef receiver, long id, StoredMap map)
    {
        _receiver = receiver;
        _id = id;
        _chunks = MapCodec.Encode(map, PartBytes).GetEnumerator();
        SetReceiveTimeout(Timeout);
        Receive<NextPart>(_ => SendPart());
        Receive<ReceiveTimeout>(_ => Context.Stop(Self));
    }

    public static Props Props(IActorRef receiver, long id, StoredMap map) =>
        Akka.Actor.Props.Create(() => new MapSender(receiver, id, map));

    private void SendPart()
    {
        var more = _chunks.MoveNext();
        var chunk = more ? new Bytes(_chunks.Current.ToArray()) : default;
        _receiver.Tell(new MapPart(_id, [], Final: !more) { Chunk = chunk });
        if (!more)
            Context.Stop(Self);
    }
}
