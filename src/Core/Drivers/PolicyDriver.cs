namespace Failover.Core.Drivers;

/// <summary>Decides when a primary is replaced, and by which node. A node knows no more of it than this.</summary>
/// <remarks>Pure; its <see cref="PolicyDriver"/> drives it.</remarks>
internal interface IFailoverPolicy
{
    /// <summary>When <see cref="Step"/> must next be called; null when only events can change anything.</summary>
    Instant? NextDeadline { get; }

    void Step(PolicyInput input, Instant now, ICollection<PolicyEffect> effects);
}

/// <summary>One that decides on this node, beside its voter.</summary>
internal sealed class PolicyDriver(IFailoverPolicy policy, IPolicyHost host) : Driver<PolicyInput, PolicyEffect>
{
    protected override void Step(PolicyInput input, List<PolicyEffect> effects) =>
        policy.Step(input, host.Now, effects);

    protected override void Route(PolicyEffect effect) => EffectDispatcher.Send(effect, this, host);

    protected override void Rest() => host.Wake(this, policy.NextDeadline);
}
