using Failover.Core.Consensus;

namespace Failover.Core.Membership;

/// <summary>What happened, as a <see cref="PeerAdmission"/> is told.</summary>
internal abstract record AdmissionInput
{
    private AdmissionInput() { }

    /// <summary>Another process says who it is, or what it has against this one.</summary>
    public sealed record HandshakeReceived(Handshake Handshake) : AdmissionInput;

    /// <summary>There may be a process at the address, or another one than before.</summary>
    public sealed record Found(string Address) : AdmissionInput;

    /// <summary>A committed state was heard of.</summary>
    public sealed record Learned(FormationState State) : AdmissionInput;

    public sealed record DeadlineReached : AdmissionInput
    {
        public static readonly DeadlineReached Instance = new();
    }
}

/// <summary>A task that a doorkeeper gives its host. The host does them in order.</summary>
internal abstract record AdmissionEffect
{
    private AdmissionEffect() { }

    /// <summary>Say it to whichever process answers at the address.</summary>
    public sealed record SendHandshake(string Address, Handshake Handshake) : AdmissionEffect;

    /// <summary>From now on this process is listened to and spoken to under its name.</summary>
    public sealed record Met(PeerIdentity Peer) : AdmissionEffect;

    /// <summary>The guest was removed from the formation and is gone, so it is no longer greeted.</summary>
    internal sealed record Forgot(PeerIdentity Peer) : AdmissionEffect;

    /// <summary>Nobody objects: this node takes part.</summary>
    public sealed record Entered : AdmissionEffect
    {
        public static readonly Entered Instance = new();
    }

    /// <summary>The others know a newer run of this node that is gone: only a run above that is heard.</summary>
    public sealed record RestartWithIncarnation(Incarnation Known) : AdmissionEffect;

    /// <summary>Something for an operator to read, said once.</summary>
    public sealed record LogMessage(string Message) : AdmissionEffect;
}
