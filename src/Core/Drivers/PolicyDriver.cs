namespace Failover.Core.Drivers;

/// <summary>Decides when a primary is replaced, and by which node.</summary>
/// <remarks>A pure state machine, run by a <see cref="PolicyDriver"/>.</remarks>
internal interface IFailoverPolicy
{
    /// <summary>When <see cref="Step"/> must next be called; null if no timer is needed.</summary>
    Instant? NextDeadline { get; }

    void Step(PolicyInput input, Instant now, ICollection<PolicyEffect> effects);
}

/// <summary>Runs a failover policy alongside this node's voter.</summary>
internal sealed class PolicyDriver(IFailoverPolicy policy, IPolicyHost host) : Driver<PolicyInput, PolicyEffect>
{
    protected override void Step(PolicyInput input, List<PolicyEffect> effects) =>
        policy.Step(input, host.Now, effects);

    protected override void Route(PolicyEffect effect) => EffectDispatcher.Send(effect, this, host);

    protected override void Rest() => host.Wake(this, policy.NextDeadline);
}
