namespace Failover.Core.Nodes;

/// <summary>Decides when a primary is replaced, and by which node. A node knows no more of it than this.</summary>
/// <remarks>Pure; its <see cref="DeciderStation"/> drives it.</remarks>
internal interface IDecider
{
    /// <summary>When <see cref="Step"/> must next be called; null when only events can change anything.</summary>
    Instant? NextDeadline { get; }

    void Step(PolicyInput input, Instant now, ICollection<PolicyEffect> effects);
}

/// <summary>One that decides on this node, beside its voter.</summary>
internal sealed class DeciderStation(IDecider decider, IDeciderHost host) : Station<PolicyInput, PolicyEffect>
{
    protected override void Step(PolicyInput input, List<PolicyEffect> effects) =>
        decider.Step(input, host.Now, effects);

    protected override void Route(PolicyEffect effect) => Routes.Send(effect, this, host);

    protected override void Rest() => host.Wake(this, decider.NextDeadline);
}
