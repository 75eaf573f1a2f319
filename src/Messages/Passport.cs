using System.Buffers;
using Akka.Actor;
using Failover.Core.Membership;
using Google.Protobuf;

namespace Failover.Messages;

/// <summary>
/// This node's identity and the processes that it listens to, for everything that writes or reads messages. A process that is no node, such as a
/// console, has none: it seals nothing and listens to everybody.
/// </summary>
/// <remarks>One actor renews it, any thread uses it.</remarks>
internal sealed class Passport : IExtension
{
    private volatile Issue? _issue;

    private sealed record Issue(ProcessId Self, GuestList Guests, Secrets Secrets)
    {
        public int SealBytes { get; } = Messages.Seal.SizeWith(Secrets);

        public void Seal(Span<byte> message, byte kind, ProcessId to) =>
            Messages.Seal.Write(message, kind, to, new Sender(Self, Guests.Formation), Secrets);

        public bool Trusts(ReadOnlySpan<byte> message, byte kind, Seal? seal) =>
            Secrets.IsEmpty
            || (
                seal is { IsSigned: true } signed
                    ? signed.Kind == kind && (signed.To == default || signed.To == Self) && Secrets.HaveSigned(message)
                    : !Guests.MustSign
            );
    }

    private sealed class Provider : ExtensionIdProvider<Passport>
    {
        public override Passport CreateExtension(ExtendedActorSystem system) => new();
    }

    public static Passport Of(ActorSystem system) => system.WithExtension<Passport, Provider>();

    /// <summary>While set, the node's connections drop all messages in both directions. <c>Failover.Testing</c> sets it.</summary>
    internal bool IsIsolated
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public void Renew(ProcessId self, GuestList guests, Secrets secrets) => _issue = new Issue(self, guests, secrets);

    /// <summary>The message with its seal.</summary>
    public byte[] Seal(byte kind, IMessage message)
    {
        var issue = _issue;
        var size = message.CalculateSize();
        var bytes = new byte[size + (issue?.SealBytes ?? 0)];
        message.WriteTo(bytes.AsSpan(0, size));
        issue?.Seal(bytes, kind, default);
        return bytes;
    }

    /// <summary>Appends the message with its seal.</summary>
    internal void Seal(byte kind, IMessage message, IBufferWriter<byte> buffer)
    {
        var (issue, size) = (_issue, message.CalculateSize());
        var length = size + (issue?.SealBytes ?? 0);
        var bytes = buffer.GetSpan(length)[..length];
        message.WriteTo(bytes[..size]);
        issue?.Seal(bytes, kind, default);
        buffer.Advance(length);
    }

    /// <param name="to">The only process that may read it.</param>
    /// <param name="head">How many bytes to leave free in front of it.</param>
    public byte[] Seal(byte kind, ReadOnlySpan<byte> message, ProcessId to, int head)
    {
        var issue = _issue;
        var bytes = new byte[head + message.Length + (issue?.SealBytes ?? 0)];
        message.CopyTo(bytes.AsSpan(head));
        issue?.Seal(bytes.AsSpan(head), kind, to);
        return bytes;
    }

    /// <summary>Whether the sender knows the secret, or need not.</summary>
    public bool Trusts(ReadOnlySpan<byte> message, byte kind) =>
        _issue is not { } issue || issue.Trusts(message, kind, Messages.Seal.Read(message));

    /// <summary>Whether the message comes from a process that this node has met, and is signed if it must be.</summary>
    public bool Hears(ReadOnlySpan<byte> message, byte kind)
    {
        if (_issue is not { } issue)
            return true;
        return Messages.Seal.Read(message) is { } seal
            && seal.Kind == kind
            && issue.Guests.Hears(seal.From)
            && issue.Trusts(message, kind, seal);
    }
}
