using Akka.Actor;
using Failover.Core.Store;

namespace Failover.Node.Replication;

/// <summary>Sends one map in parts, each when the receiver asks for it, so that neither side holds it twice.</summary>
internal sealed class MapSender : ReceiveActor
{
    private const int PartBytes = 1 << 20;

    /// <summary>The weight of an entry beside its text: its receiver takes time for each, however short it is.</summary>
    private const int EntryBytes = 128;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly IActorRef _receiver;
    private readonly long _id;
    private readonly IEnumerator<KeyValuePair<Bytes, StoredValue>> _rest;

    private readonly IEnumerator<ReadOnlyMemory<byte>>? _chunks;

    public MapSender(IActorRef receiver, long id, StoredMap map)
    {
        _receiver = receiver;
        _id = id;
        _rest = map.GetEnumerator();
        _chunks = map.Time > 0 ? MapCodec.Encode(map, PartBytes).GetEnumerator() : null;
        SetReceiveTimeout(Patience);
        Receive<NextPart>(_ => SendPart());
        Receive<ReceiveTimeout>(_ => Context.Stop(Self));
    }

    public static Props Props(IActorRef receiver, long id, StoredMap map) =>
        Akka.Actor.Props.Create(() => new MapSender(receiver, id, map));

    private void SendPart()
    {
        var entries = ImmutableArray.CreateBuilder<KeyValuePair<Bytes, StoredValue>>();
        var more = true;
        var chunk = _chunks is not null && (more = _chunks.MoveNext()) ? new Bytes(_chunks.Current.ToArray()) : default;
        for (var bytes = 0; _chunks is null && bytes < PartBytes && (more = _rest.MoveNext()); )
        {
            entries.Add(_rest.Current);
            bytes += EntryBytes + _rest.Current.Key.Length + _rest.Current.Value.Json.Length;
        }

        _receiver.Tell(new MapPart(_id, entries.ToImmutable(), Final: !more) { Chunk = chunk });
        if (!more)
            Context.Stop(Self);
    }
}
