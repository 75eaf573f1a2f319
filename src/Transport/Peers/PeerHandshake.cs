using System.Security.Cryptography;
using System.Text;
using Akka.Actor;

namespace Failover.Transport.Peers;

/// <summary>One end of a connection's challenge-response authentication with the formation's secret. Does no I/O.</summary>
/// <remarks>
/// <para>
/// Each end that requires authentication sends a challenge, and every end answers one. So neither needs to know the other's
/// protocol level, and nothing is sent while no end requires it.
/// </para>
/// <para>
/// A proof is an HMAC of the prover's role, the nonce and the accepting node's address. The role prevents reflecting a challenge
/// back to its sender, and the address prevents relaying it to another node.
/// </para>
/// </remarks>
/// <param name="acceptor">The address that was dialed, which is the one that the accepting node advertises.</param>
internal sealed class PeerHandshake(PeerAuthentication authentication, Address acceptor, bool isDialer)
{
    public const string NotSigned = "the handshake is not signed with failover.secret";

    /// <summary>Akka.NET's frames are protobuf messages, which never begin with 0.</summary>
    private const byte Marker = 0;
    private const byte ChallengeType = 1;
    private const byte ProofType = 2;
    private const byte RejectionType = 3;
    private const int NonceBytes = 16;

    private readonly byte[] _acceptor = Encoding.UTF8.GetBytes($"{acceptor.Host}:{acceptor.Port}".ToLowerInvariant());

    public bool IsRequired => authentication.IsRequired;

    /// <summary>The nonce that the peer has yet to sign.</summary>
    public byte[]? Pending { get; private set; }

    /// <summary>Why the connection must be closed; null while it need not be.</summary>
    public string? Failure { get; private set; }

    public static bool Owns(ReadOnlySpan<byte> frame) => frame is [Marker, ..];

    /// <returns>The frame to send.</returns>
    public byte[] Challenge()
    {
        Pending = RandomNumberGenerator.GetBytes(NonceBytes);
        return [Marker, ChallengeType, .. Pending];
    }

    /// <returns>The frame to send in reply, if any.</returns>
    public byte[]? Receive(ReadOnlySpan<byte> frame)
    {
        switch (frame)
        {
            case [Marker, ChallengeType, .. { Length: NonceBytes } nonce]:
                return [Marker, ProofType, .. Sign(nonce), .. _acceptor];
            case [Marker, ProofType, .. { Length: >= Secrets.SignatureBytes } proof] when Pending is not null:
                Failure = Verify(Pending, proof[..Secrets.SignatureBytes], proof[Secrets.SignatureBytes..]);
                Pending = null;
                return Failure is null ? null : [Marker, RejectionType];
            case [Marker, RejectionType]:
                Failure = $"it rejected this node: {NotSigned}";
                return null;
            default:
                Failure = "it sent a malformed handshake";
                return null;
        }
    }

    /// <summary>Without a secret the signature is blank, so that both ends can report the reason.</summary>
    private byte[] Sign(ReadOnlySpan<byte> nonce)
    {
        var message = Message(isDialer, nonce, _acceptor, new byte[Secrets.SignatureBytes]);
        if (authentication.Secrets is { IsEmpty: false } secrets)
            secrets.Sign(message);
        return message[^Secrets.SignatureBytes..];
    }

    private string? Verify(byte[] nonce, ReadOnlySpan<byte> signature, ReadOnlySpan<byte> address) =>
        !authentication.Secrets.HaveSigned(Message(!isDialer, nonce, address, signature)) ? NotSigned
        : address.SequenceEqual(_acceptor) ? null
        : $"the dialed and the advertised address differ ({Encoding.UTF8.GetString(address)} and {Encoding.UTF8.GetString(_acceptor)})";

    /// <summary>The label keeps a proof from being valid as any other signed message.</summary>
    private static byte[] Message(
        bool byDialer,
        ReadOnlySpan<byte> nonce,
        ReadOnlySpan<byte> address,
        ReadOnlySpan<byte> signature
    ) => [.. byDialer ? "\0remoting dialer"u8 : "\0remoting acceptor"u8, .. nonce, .. address, .. signature];
}
