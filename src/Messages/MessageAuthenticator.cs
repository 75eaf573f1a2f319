using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Failover.Core.Membership;
using Google.Protobuf;

namespace Failover.Messages;

/// <summary>
/// Signs and verifies messages with this node's identity, secrets and admitted peers. A process that is not a node, such as a console,
/// has no credentials: it adds no trailer and accepts every sender.
/// </summary>
/// <remarks>One actor updates the credentials; any thread may sign and verify.</remarks>
internal sealed class MessageAuthenticator : IExtension
{
    private volatile Credentials? _credentials;

    private sealed record Credentials(ProcessId Self, AdmittedPeers Peers, Secrets Secrets)
    {
        public int TrailerBytes { get; } = Messages.AuthTrailer.SizeWith(Secrets);

        public void Sign(Span<byte> message, byte kind, ProcessId to) =>
            Messages.AuthTrailer.Write(message, kind, to, new Sender(Self, Peers.Formation), Secrets);

        public bool Trusts(ReadOnlySpan<byte> message, byte kind, AuthTrailer? trailer) =>
            Secrets.IsEmpty
            || (
                trailer is { IsSigned: true } signed
                    ? signed.Kind == kind && (signed.To == default || signed.To == Self) && Secrets.HaveSigned(message)
                    : !Peers.MustSign
            );
    }

    private sealed class Provider : ExtensionIdProvider<MessageAuthenticator>
    {
        public override MessageAuthenticator CreateExtension(ExtendedActorSystem system) => new();
    }

    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(Provider))]
    public static MessageAuthenticator Of(ActorSystem system) => system.WithExtension<MessageAuthenticator, Provider>();

    /// <summary>While set, the node's connections drop all messages in both directions. <c>Failover.Testing</c> sets it.</summary>
    internal bool IsIsolated
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public void Renew(ProcessId self, AdmittedPeers peers, Secrets secrets) =>
        _credentials = new Credentials(self, peers, secrets);

    /// <summary>Serializes the message with its authentication trailer.</summary>
    public byte[] Sign(byte kind, IMessage message)
    {
        var credentials = _credentials;
        var size = message.CalculateSize();
        var bytes = new byte[size + (credentials?.TrailerBytes ?? 0)];
        message.WriteTo(bytes.AsSpan(0, size));
        credentials?.Sign(bytes, kind, default);
        return bytes;
    }

    /// <summary>Appends the message and its authentication trailer to the buffer.</summary>
    internal void Sign(byte kind, IMessage message, IBufferWriter<byte> buffer)
    {
        var (credentials, size) = (_credentials, message.CalculateSize());
        var length = size + (credentials?.TrailerBytes ?? 0);
        var bytes = buffer.GetSpan(length)[..length];
        message.WriteTo(bytes[..size]);
        credentials?.Sign(bytes, kind, default);
        buffer.Advance(length);
    }

    /// <param name="to">The only process that may accept the message.</param>
    /// <param name="head">The number of bytes to reserve before the message.</param>
    public byte[] Sign(byte kind, ReadOnlySpan<byte> message, ProcessId to, int head)
    {
        var credentials = _credentials;
        var bytes = new byte[head + message.Length + (credentials?.TrailerBytes ?? 0)];
        message.CopyTo(bytes.AsSpan(head));
        credentials?.Sign(bytes.AsSpan(head), kind, to);
        return bytes;
    }

    /// <summary>Whether the message has a valid signature, or needs none.</summary>
    public bool Trusts(ReadOnlySpan<byte> message, byte kind) =>
        _credentials is not { } credentials || credentials.Trusts(message, kind, Messages.AuthTrailer.Read(message));

    /// <summary>Whether the message comes from an admitted peer, and is signed if required.</summary>
    public bool Accepts(ReadOnlySpan<byte> message, byte kind)
    {
        if (_credentials is not { } credentials)
            return true;
        return Messages.AuthTrailer.Read(message) is { } trailer
            && trailer.Kind == kind
            && credentials.Peers.Accepts(trailer.From)
            && credentials.Trusts(message, kind, trailer);
    }
}
