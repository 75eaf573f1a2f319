using System.Collections.Concurrent;
using Akka.Actor;
using Akka.TestKit;
using Failover.Core.Consensus;
using Failover.Core.Voting;
using Failover.Messages;

namespace Failover.MultiNode;

/// <summary>The probes of one run of a node.</summary>
/// <remarks>There are two, so that fishing for a state discards no event.</remarks>
internal sealed class NodeProbe : AutoPilot
{
    private readonly ConcurrentDictionary<string, VoterEffect.Observed> _observed = new();
    private readonly TestProbe _status;
    private ActorSelection _heartbeats = null!; // Set by Subscribe.
    private volatile FormationState? _state;

    public NodeProbe(TestKitBase spec)
    {
        (Events, _status) = (spec.CreateTestProbe(), spec.CreateTestProbe());
        _status.SetAutoPilot(this);
    }

    /// <summary>Receives the node's <see cref="OperatorEvent"/>s.</summary>
    public TestProbe Events { get; }

    /// <summary>The newest committed state that the node knows.</summary>
    public FormationState? State => _state;

    /// <summary>The node's latest observation of another node, or of itself.</summary>
    public VoterEffect.Observed? Observed(string node) => _observed.GetValueOrDefault(node);

    public void Subscribe(ActorSystem node)
    {
        node.EventStream.Subscribe(Events, typeof(OperatorEvent));
        node.EventStream.Subscribe(_status, typeof(StateLearned));
        _heartbeats = node.ActorSelection($"/user/{ActorNames.Voter}");
        _heartbeats.Tell(ReadFormation.Instance, _status);
        _heartbeats.Tell(ObserveNodes.Instance, _status);
    }

    /// <summary>Expects the node's state to meet the condition, now or after a later commit.</summary>
    public async Task ExpectState(string description, Func<FormationState, bool> condition)
    {
        _heartbeats.Tell(ReadFormation.Instance, _status);
        await _status.FishForMessageAsync(
            message => message is FormationRead or StateLearned && State is { } state && condition(state),
            hint: description
        );
    }

    /// <summary>Expects the node to report that the process of a peer has exited.</summary>
    public async Task ExpectGone(string peer) =>
        await Events.FishForMessageAsync<OperatorEvent>(
            e => e.Kind == "heartbeat" && e.Message.StartsWith($"{peer} is gone", StringComparison.Ordinal),
            hint: $"{peer} is gone"
        );

    /// <summary>Runs before the message enters the probe's queue.</summary>
    public override AutoPilot Run(IActorRef sender, object message)
    {
        var learned = (message as StateLearned)?.State ?? (message as FormationRead)?.State;
        if (learned is not null && !(_state?.Version >= learned.Version))
            _state = learned;
        if (message is VoterEffect.Observed observed)
            _observed[observed.Node.Value] = observed;
        return KeepRunning;
    }
}
