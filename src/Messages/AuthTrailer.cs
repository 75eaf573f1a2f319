using System.Buffers.Binary;
using Failover.Core.Membership;

namespace Failover.Messages;

/// <summary>
/// Ends every message between nodes. It identifies the sending process, its formation and the recipient, and has a signature if a secret
/// is configured.
/// </summary>
/// <remarks>
/// It is a protobuf field whose number no message uses, so parsers skip it. Text cannot be mistaken for a trailer, because its first two
/// bytes are not valid UTF-8.
/// <code>
/// C2 3E  length  kind  to (8)  from (8)  formation (16)  [signature (16)]
/// </code>
/// </remarks>
/// <param name="Kind">The message kind, so that a signed message cannot be replayed as another kind.</param>
/// <param name="To">The intended recipient; zero for any.</param>
/// <param name="IsSigned">A signature is present. It may be invalid.</param>
internal readonly record struct AuthTrailer(byte Kind, ProcessId To, Sender From, bool IsSigned)
{
    private const int HeadBytes = 3;
    private const int BodyBytes = 1 + 8 + 8 + 16;
    private const byte Tag0 = 0xC2;
    private const byte Tag1 = 0x3E;

    public static int SizeWith(Secrets secrets) =>
        HeadBytes + BodyBytes + (secrets.IsEmpty ? 0 : Secrets.SignatureBytes);

    /// <summary>Writes the trailer into the last bytes of a message.</summary>
    public static void Write(Span<byte> message, byte kind, ProcessId to, Sender from, Secrets secrets)
    {
        var trailer = message[^SizeWith(secrets)..];
        trailer[0] = Tag0;
        trailer[1] = Tag1;
        trailer[2] = (byte)(trailer.Length - HeadBytes);
        trailer[3] = kind;
        BinaryPrimitives.WriteUInt64LittleEndian(trailer[4..], to.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(trailer[12..], from.Process.Value);
        (from.Formation?.Value ?? Guid.Empty).TryWriteBytes(trailer[20..]);
        if (!secrets.IsEmpty)
            secrets.Sign(message);
    }

    /// <returns>Null if the message has no trailer.</returns>
    public static AuthTrailer? Read(ReadOnlySpan<byte> message) =>
        Read(message, BodyBytes, isSigned: false) ?? Read(message, BodyBytes + Secrets.SignatureBytes, isSigned: true);

    private static AuthTrailer? Read(ReadOnlySpan<byte> message, int length, bool isSigned)
    {
        if (message.Length < HeadBytes + length)
            return null;
        var trailer = message[^(HeadBytes + length)..];
        if (trailer[0] != Tag0 || trailer[1] != Tag1 || trailer[2] != length)
            return null;
        var formation = new Guid(trailer[20..36]);
        return new AuthTrailer(
            trailer[3],
            new ProcessId(BinaryPrimitives.ReadUInt64LittleEndian(trailer[4..])),
            new Sender(
                new ProcessId(BinaryPrimitives.ReadUInt64LittleEndian(trailer[12..])),
                formation == Guid.Empty ? null : new FormationId(formation)
            ),
            isSigned
        );
    }
}
