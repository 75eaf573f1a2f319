using Failover.Core.Voting;

namespace Failover.Core.Drivers;

/// <summary>Runs the voter, and forwards its observations to this node's failover policies.</summary>
internal sealed class VoterDriver(Voter voter, IVoterHost host) : Driver<VoterInput, VoterEffect>
{
    private readonly List<PolicyDriver> _policies = [];

    /// <summary>The effects that wait until the formation's identity is on disk.</summary>
    private readonly Queue<VoterEffect> _deferred = new();

    public Voter Voter => voter;

    /// <summary>Subscribes the policy, and first sends it the known state and node statuses.</summary>
    public void Add(PolicyDriver policy)
    {
        _policies.Add(policy);
        if (voter.IsRead)
            host.Tell(policy, new PolicyInput.StateLearned(voter.State, host.WallNow));
        foreach (var seen in voter.Everybody(host.Now).ToArray())
            host.Tell(policy, PolicyInput.NodeObserved.From(seen));
    }

    public void Remove(PolicyDriver policy) => _policies.Remove(policy);

    internal void NotifyPolicies(PolicyInput input)
    {
        foreach (var policy in _policies)
            host.Tell(policy, input);
    }

    internal void FormationSaved()
    {
        while (_deferred.TryDequeue(out var effect))
            EffectDispatcher.Send(effect, this, host);
    }

    protected override void Step(VoterInput input, List<VoterEffect> effects)
    {
        voter.WallReading = (host.Now, host.WallNow);
        voter.MeasuredSyncTime = host.SyncTime;
        voter.Step(input, host.Now, effects);
        host.Stepped(effects);
    }

    /// <summary>Heartbeats and grants store nothing under the new identity, and deferring them would make the node look down.</summary>
    protected override void Route(VoterEffect effect)
    {
        if (host.IsSavingFormation && effect is not (VoterEffect.Beat or VoterEffect.Vote))
            _deferred.Enqueue(effect);
        else
            EffectDispatcher.Send(effect, this, host);
    }

    protected override void Rest() => host.WakeVoter(voter.NextDeadline);
}
