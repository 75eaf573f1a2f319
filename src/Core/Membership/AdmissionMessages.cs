using Failover.Core.Consensus;

namespace Failover.Core.Membership;

internal closed record AdmissionInput
{
    /// <summary>Another process identifies itself, or rejects this one.</summary>
    public sealed record HandshakeReceived(Handshake Handshake) : AdmissionInput;

    /// <summary>There may be a new process at the address.</summary>
    public sealed record Found(string Address) : AdmissionInput;

    /// <summary>The node learned of a committed state.</summary>
    public sealed record Learned(FormationState State) : AdmissionInput;

    public sealed record DeadlineReached : AdmissionInput
    {
        public static readonly DeadlineReached Instance = new();
    }
}

/// <summary>An action that the host must execute, in order.</summary>
internal closed record AdmissionEffect
{
    /// <summary>Send it to whichever process listens at the address.</summary>
    public sealed record SendHandshake(string Address, Handshake Handshake) : AdmissionEffect;

    /// <summary>The process is admitted: from now on, messages to and from its node name use it.</summary>
    public sealed record Admitted(PeerIdentity Peer) : AdmissionEffect;

    /// <summary>The peer is gone after its removal, or its release is too old. It gets no more handshakes.</summary>
    internal sealed record Removed(PeerIdentity Peer) : AdmissionEffect;

    /// <summary>No peer has rejected this node, so it is admitted.</summary>
    public sealed record Entered : AdmissionEffect
    {
        public static readonly Entered Instance = new();
    }

    /// <summary>Peers know a newer, exited incarnation of this node, and accept only a higher one.</summary>
    public sealed record RestartWithIncarnation(Incarnation Known) : AdmissionEffect;

    /// <summary>A message for operators, logged once.</summary>
    public sealed record LogMessage(string Message) : AdmissionEffect;
}
