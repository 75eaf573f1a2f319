using Failover.Core.Views;

namespace Failover.Core.Membership;

/// <summary>What happened, as a <see cref="Doorkeeper"/> is told.</summary>
internal abstract record DoorInput
{
    private DoorInput() { }

    /// <summary>Another process says who it is, or what it has against this one.</summary>
    public sealed record Greeted(Greeting Greeting) : DoorInput;

    /// <summary>There may be a process at the address, or another one than before.</summary>
    public sealed record Found(string Address) : DoorInput;

    /// <summary>A committed state was heard of.</summary>
    public sealed record Learned(FormationState State) : DoorInput;

    public sealed record DeadlineReached : DoorInput
    {
        public static readonly DeadlineReached Instance = new();
    }
}

/// <summary>A task that a doorkeeper gives its host. The host does them in order.</summary>
internal abstract record DoorEffect
{
    private DoorEffect() { }

    /// <summary>Say it to whichever process answers at the address.</summary>
    public sealed record Greet(string Address, Greeting Greeting) : DoorEffect;

    /// <summary>From now on this process is listened to and spoken to under its name.</summary>
    public sealed record Met(Caller Guest) : DoorEffect;

    /// <summary>The guest was removed from the formation and is gone, so it is no longer greeted.</summary>
    internal sealed record Forgot(Caller Guest) : DoorEffect;

    /// <summary>Nobody objects: this node takes part.</summary>
    public sealed record Entered : DoorEffect
    {
        public static readonly Entered Instance = new();
    }

    /// <summary>The others know a newer run of this node that is gone: only a run above that is heard.</summary>
    public sealed record StartAbove(Incarnation Known) : DoorEffect;

    /// <summary>Something for an operator to read, said once.</summary>
    public sealed record Noted(string Message) : DoorEffect;
}
