using System.Buffers.Binary;
using Failover.Core.Membership;

namespace Failover.Messages;

/// <summary>
/// The end of every message between nodes: which process sent it, of which formation, to whom, and the signature if there is a
/// secret.
/// </summary>
/// <remarks>
/// It is a protobuf field with a number that no message has: releases that know no seals skip it. Text can never look like one,
/// because its first two bytes are not UTF-8.
/// <code>
/// C2 3E  length  kind  to (8)  from (8)  formation (16)  [signature (16)]
/// </code>
/// </remarks>
/// <param name="Kind">The kind of message: bytes that were signed as one kind are no other.</param>
/// <param name="To">The process that it is meant for; zero if any may read it.</param>
/// <param name="IsSigned">There is a signature, right or wrong.</param>
internal readonly record struct AuthTrailer(byte Kind, ProcessId To, Sender From, bool IsSigned)
{
    private const int HeadBytes = 3;
    private const int BodyBytes = 1 + 8 + 8 + 16;
    private const byte Tag0 = 0xC2;
    private const byte Tag1 = 0x3E;

    public static int SizeWith(Secrets secrets) =>
        HeadBytes + BodyBytes + (secrets.IsEmpty ? 0 : Secrets.SignatureBytes);

    /// <summary>Fills the last bytes of a message.</summary>
    public static void Write(Span<byte> message, byte kind, ProcessId to, Sender from, Secrets secrets)
    {
        var sign = message[^SizeWith(secrets)..];
        sign[0] = Tag0;
        sign[1] = Tag1;
        sign[2] = (byte)(sign.Length - HeadBytes);
        sign[3] = kind;
        BinaryPrimitives.WriteUInt64LittleEndian(sign[4..], to.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(sign[12..], from.Process.Value);
        (from.Formation?.Value ?? Guid.Empty).TryWriteBytes(sign[20..]);
        if (!secrets.IsEmpty)
            secrets.Sign(message);
    }

    /// <returns>Null: the message ends without one.</returns>
    public static AuthTrailer? Read(ReadOnlySpan<byte> message) =>
        Read(message, BodyBytes, isSigned: false) ?? Read(message, BodyBytes + Secrets.SignatureBytes, isSigned: true);

    private static AuthTrailer? Read(ReadOnlySpan<byte> message, int length, bool isSigned)
    {
        if (message.Length < HeadBytes + length)
            return null;
        var sign = message[^(HeadBytes + length)..];
        if (sign[0] != Tag0 || sign[1] != Tag1 || sign[2] != length)
            return null;
        var formation = new Guid(sign[20..36]);
        return new AuthTrailer(
            sign[3],
            new ProcessId(BinaryPrimitives.ReadUInt64LittleEndian(sign[4..])),
            new Sender(
                new ProcessId(BinaryPrimitives.ReadUInt64LittleEndian(sign[12..])),
                formation == Guid.Empty ? null : new FormationId(formation)
            ),
            isSigned
        );
    }
}
