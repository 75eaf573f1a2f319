using System.Buffers;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;
using Failover.Core.Membership;
using Google.Protobuf;

namespace Failover.Messages;

/// <summary>Turns <see cref="IWireMessage"/>s into protobuf and back. The manifest chooses the parser; no type is ever loaded by name.</summary>
internal sealed class WireSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <summary>The manifest of a <see cref="ReplicaEnvelope"/>.</summary>
    public const string ReplicaManifest = "R";

    private const string RegisterManifest = "V";
    private const string HandshakeManifest = "I";
    internal const string RequestManifest = "Q";
    internal const string ResponseManifest = "A";
    private const string MapPartManifest = "M";
    private const string RequestPartManifest = "F";
    private const string NextPartManifest = "N";
    private const string DemoteManifest = "S";
    private const string DemotedManifest = "T";
    private const string ReinitManifest = "J";
    private const string ActorMessageManifest = "E";
    private const string ActorFlushManifest = "G";
    private const string WatchManifest = "W";

    // The authentication trailer is an unknown field, and keeping it would cost several allocations per message.
    private static readonly MessageParser<Wire.ReplicaEnvelopePb> ReplicaParser =
        Wire.ReplicaEnvelopePb.Parser.WithDiscardUnknownFields(true);
    private static readonly MessageParser<Wire.RequestPb> RequestParser =
        Wire.RequestPb.Parser.WithDiscardUnknownFields(true);
    private static readonly MessageParser<Wire.ResponsePb> ResponseParser =
        Wire.ResponsePb.Parser.WithDiscardUnknownFields(true);

    private readonly MessageAuthenticator _authenticator = MessageAuthenticator.Of(system);

    public override int Identifier => 7301;

    public override string Manifest(object o) =>
        o switch
        {
            ReplicaEnvelope => ReplicaManifest,
            RegisterEnvelope => RegisterManifest,
            HandshakeMessage => HandshakeManifest,
            Request => RequestManifest,
            Response => ResponseManifest,
            MapPart => MapPartManifest,
            RequestPart => RequestPartManifest,
            NextPart => NextPartManifest,
            Demote => DemoteManifest,
            Demoted => DemotedManifest,
            Reinit => ReinitManifest,
            ActorMessage => ActorMessageManifest,
            ActorFlush => ActorFlushManifest,
            WatchMessage => WatchManifest,
            _ => throw new SerializationException($"{o.GetType()} is not a wire message"),
        };

    public override byte[] ToBinary(object obj) => _authenticator.Sign((byte)Manifest(obj)[0], ToWire(obj));

    internal void Write(IWireMessage message, IBufferWriter<byte> to) =>
        _authenticator.Sign((byte)Manifest(message)[0], ToWire(message), to);

    private static IMessage ToWire(object obj) =>
        obj switch
        {
            ReplicaEnvelope m => ReplicaCodec.ToWire(m),
            RegisterEnvelope m => RegisterCodec.ToWire(m),
            HandshakeMessage m => HandshakeCodec.ToWire(m),
            Request m => RequestCodec.ToWire(m),
            Response m => RequestCodec.ToWire(m),
            MapPart m => RequestCodec.ToWire(m),
            RequestPart m => RequestCodec.ToWire(m),
            NextPart m => new Wire.NextPartPb { Id = m.Id },
            Demote m => DemotionCodec.ToWire(m.From, m.Epoch),
            Demoted m => DemotionCodec.ToWire(m.From, m.Epoch),
            Reinit m => new Wire.ReinitPb { Primary = m.Primary.Value },
            WatchMessage m => new Wire.WatchPb
            {
                Session = m.Session,
                Step = (int)m.Step,
                Payload = CommandCodec.Wrap(m.Payload),
            },
            ActorMessage m => ActorCodec.ToWire(m),
            ActorFlush m => ActorCodec.ToWire(m),
            _ => throw new SerializationException($"{obj.GetType()} is not a wire message"),
        };

    /// <returns>The message, wrapped in <see cref="UnauthenticatedMessage"/> if its sender is not accepted.</returns>
    /// <exception cref="SerializationException">The manifest is unknown, or the bytes are malformed.</exception>
    public override object FromBinary(byte[] bytes, string manifest) => Read(bytes, manifest);

    /// <inheritdoc cref="FromBinary(byte[], string)"/>
    internal object Read(ReadOnlySpan<byte> bytes, string manifest)
    {
        var message = Parse(bytes, manifest);
        return message is HandshakeMessage || _authenticator.Accepts(bytes, (byte)manifest[0])
            ? message
            : new UnauthenticatedMessage(message);
    }

    private IWireMessage Parse(ReadOnlySpan<byte> bytes, string manifest)
    {
        try
        {
            return manifest switch
            {
                ReplicaManifest => ReplicaCodec.FromWire(ReplicaParser.ParseFrom(bytes)),
                RegisterManifest => RegisterCodec.FromWire(Wire.RegisterEnvelopePb.Parser.ParseFrom(bytes)),
                HandshakeManifest => HandshakeCodec.FromWire(
                    Wire.HandshakePb.Parser.ParseFrom(bytes),
                    _authenticator.Trusts(bytes, (byte)manifest[0])
                ),
                RequestManifest => RequestCodec.FromWire(RequestParser.ParseFrom(bytes)),
                ResponseManifest => RequestCodec.FromWire(ResponseParser.ParseFrom(bytes)),
                MapPartManifest => RequestCodec.FromWire(Wire.MapPartPb.Parser.ParseFrom(bytes)),
                RequestPartManifest => RequestCodec.FromWire(Wire.RequestPartPb.Parser.ParseFrom(bytes)),
                NextPartManifest => new NextPart(Wire.NextPartPb.Parser.ParseFrom(bytes).Id),
                DemoteManifest => DemotionCodec.Asked(Wire.DemotionPb.Parser.ParseFrom(bytes)),
                DemotedManifest => DemotionCodec.Done(Wire.DemotionPb.Parser.ParseFrom(bytes)),
                ReinitManifest => new Reinit(new(Wire.ReinitPb.Parser.ParseFrom(bytes).Primary)),
                ActorMessageManifest => ActorCodec.FromWire(Wire.ActorMessagePb.Parser.ParseFrom(bytes)),
                ActorFlushManifest => ActorCodec.FromWire(Wire.ActorFlushPb.Parser.ParseFrom(bytes)),
                WatchManifest => ToWatch(Wire.WatchPb.Parser.ParseFrom(bytes)),
                _ => throw new SerializationException($"unknown manifest '{manifest}'"),
            };
        }
        catch (Exception malformed)
            when (malformed
                    is InvalidProtocolBufferException
                        or InvalidDataException
                        or ArgumentException
                        or NullReferenceException
            )
        {
            // A missing required field surfaces as null. Only a faulty or malicious peer sends such a message.
            throw new SerializationException($"malformed message '{manifest}': {malformed.Message}", malformed);
        }
    }

    private static WatchMessage ToWatch(Wire.WatchPb wire) =>
        new(wire.Session, (WatchStep)wire.Step, CommandCodec.Unwrap(wire.Payload));
}
