using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Replication;
using Failover.Core.Voting;

namespace Failover.Monitor.Policy;

/// <summary>
/// Decides on failovers and records the reasons. Its state is only a cache: the register validates every decision, so it is safe to run
/// any number of instances, even stale or mistaken ones.
/// </summary>
/// <remarks>A pure state machine. Exactly one owner drives it and executes its effects in order.</remarks>
internal sealed partial class MonitorPolicy : IFailoverPolicy
{
    private readonly PolicyOptions _options;
    private readonly PolicyContext _context;
    private readonly FailoverDamping _damping;
    private readonly MembershipPlanner _members;
    private readonly VoterChangeFinisher _voterChanges;
    private readonly SlowNodeRecorder _slowNodes;
    private readonly PartitionAlarms _alarms = new();
    private readonly Dictionary<PartitionId, Pending> _pending = [];

    /// <summary>The newest promotion that an operator forced through this instance, until its proposal ends.</summary>
    private readonly Dictionary<PartitionId, Pending> _forced = [];
    private readonly Dictionary<PartitionId, Recovery> _recoveries = [];

    /// <summary>The earliest time of the next decision for each partition whose proposal was refused.</summary>
    private readonly Dictionary<PartitionId, Instant> _notBefore = [];
    private FormationState? _state;

    /// <summary>A cached array of the state's views, which are slow to enumerate.</summary>
    private KeyValuePair<PartitionId, View>[] _views = [];
    private bool _read;
    private bool _bootstrap;

    public MonitorPolicy(PolicyOptions options)
    {
        (_options, _context) = (options, new PolicyContext(options));
        _damping = new FailoverDamping(_context);
        _slowNodes = new SlowNodeRecorder(_context);
        _members = new MembershipPlanner(_context);
        _voterChanges = new VoterChangeFinisher(_context);
    }

    /// <summary>A promotion that was proposed and has not ended.</summary>
    private sealed record Pending(
        Change.Promote Change,
        Instant SuspectedAt,
        Instant? LastSign,
        bool Withdrawn = false
    );

    /// <summary>A committed promotion whose new primary is not serving yet.</summary>
    private sealed record Recovery(NodeId Primary, Epoch Epoch, double Detected, double Decided, Instant CommittedAt);

    /// <summary>When <see cref="Step"/> must next be called; null when only events can change anything.</summary>
    public Instant? NextDeadline => _context.Deadline;

    public FormationState? State => _state;

    public void Step(PolicyInput input, Instant now, ICollection<PolicyEffect> effects)
    {
        _context.BeginStep(now);
        var before = _state;
        switch (input)
        {
            case PolicyInput.StateLearned learned:
                OnStateLearned(learned.State, learned.WallNow, now);
                RecordRecoveries(now, effects);
                break;
            case PolicyInput.NodeObserved observed:
                OnNodeObserved(observed, now, effects);
                break;
            case PolicyInput.ProposalEnded ended:
                OnProposalEnded(ended, now);
                _voterChanges.OnProposalEnded(ended, now);
                OnAgreementEnded(ended);
                if (ended.Change.OnlyPartition is { } partition)
                    RecordRecovery(partition, now, effects);
                break;
            case PolicyInput.FailoverForced forced:
                OnFailoverForced(forced, now, effects);
                break;
            case PolicyInput.BootstrapForced forced:
                OnBootstrapForced(forced, effects);
                break;
            case PolicyInput.MoveEnded ended:
                OnMoveEnded(ended, now);
                break;
            case PolicyInput.DeadlineReached:
                break;
            default:
                throw new UnreachableException($"Unhandled input: {input}");
        }

        // Hundreds of these arrive together, and each concerns one partition. All other deadlines stay valid.
        if (OnlyPartitionOf(input) is { } only && ReferenceEquals(before, _state) && _state?.ViewOf(only) is { } view)
        {
            Watch(_state, only, view, now, effects);
            _alarms.Emit(effects);
            return;
        }

        _context.Deadline = null;
        _damping.RaiseFlapping(now, effects);
        if (_state is not null)
        {
            Watch(_state, !ReferenceEquals(before, _state), (input as PolicyInput.NodeObserved)?.Node, now, effects);
            _alarms.Emit(effects);
            _voterChanges.Review(_state, now, effects);
            Agree(_state, effects);
            _members.Review(_state, now, effects);
            if (input is PolicyInput.NodeObserved observed)
                _slowNodes.Review(_state, observed, now, effects);
        }
        else if (_read)
            Bootstrap(now, effects);
    }

    private static PartitionId? OnlyPartitionOf(PolicyInput input) =>
        input switch
        {
            PolicyInput.ProposalEnded ended => ended.Change.OnlyPartition,
            PolicyInput.FailoverForced forced => forced.Partition,
            PolicyInput.MoveEnded ended => ended.Partition,
            _ => null,
        };

    private void OnStateLearned(FormationState? state, WallTime? wallNow, Instant now)
    {
        _read = true;
        if (state is null || state.Version <= _state?.Version)
            return;
        _damping.OnState(_state, state, wallNow, now);
        NoteMoves(state);
        _members.OnState(_state, state, now);
        _state = state;
        _views = [.. state.Views];
    }

    private void OnNodeObserved(PolicyInput.NodeObserved observed, Instant now, ICollection<PolicyEffect> effects)
    {
        _members.OnObserving(observed.Node, now);
        _context.Observe(observed, now);
        RecordRecoveries(now, effects);
    }

    private void OnProposalEnded(PolicyInput.ProposalEnded ended, Instant now)
    {
        if (ended.Outcome is ProposalOutcome.Done done)
            OnStateLearned(done.State, null, now);
        _members.OnProposalEnded(ended.Change);
        _slowNodes.OnProposalEnded(ended.Change);
        if (ended.Change is Change.Create)
            _bootstrap = false;
        if (ended.Change is not Change.Promote promote)
            return;
        if (!TryEnd(_pending, promote, out var pending) && !TryEnd(_forced, promote, out pending))
            return;
        // An immediate retry would be refused for the same reason, and only load the register.
        if (ended.Outcome is ProposalOutcome.Refused && !pending.Withdrawn)
            _notBefore[promote.Partition] = now + _options.Detection.Interval;
        if (ended.Outcome is not ProposalOutcome.Done)
            return;
        // Phase times are stored in the history entry, and in a mass failover only some promotions get one.
        if (
            _state is { Views.Count: > HistoryFolding.MaxSimilar }
            && !_state.History.Any(e => e.Partition == promote.Partition && e.Epoch > promote.Epoch)
        )
            return;
        var detected = pending.LastSign is { } sign ? (pending.SuspectedAt - sign).TotalMilliseconds : 0;
        var decided = (now - pending.SuspectedAt).TotalMilliseconds;
        var epoch =
            _state?.ViewOf(promote.Partition) is { IsBelowFloor: false } view && view.WritableFrom > promote.Epoch
                ? view.WritableFrom
                : promote.Epoch.Next;
        _recoveries[promote.Partition] = new Recovery(promote.Target.Node, epoch, detected, decided, now);
    }

    private static bool TryEnd(
        Dictionary<PartitionId, Pending> under,
        Change.Promote promote,
        [NotNullWhen(true)] out Pending? pending
    )
    {
        if (!under.TryGetValue(promote.Partition, out pending) || !pending.Change.IsSameAs(promote))
            return false;
        return under.Remove(promote.Partition);
    }

    /// <summary>A promoted replica may serve before this instance learns of the commit, and reports that only once.</summary>
    private void RecordRecoveries(Instant now, ICollection<PolicyEffect> effects)
    {
        foreach (var partition in _recoveries.Keys.ToArray())
            RecordRecovery(partition, now, effects);
    }

    private void RecordRecovery(PartitionId partition, Instant now, ICollection<PolicyEffect> effects)
    {
        if (!_recoveries.TryGetValue(partition, out var recovery))
            return;
        var replica = _context.Nodes.GetValueOrDefault(recovery.Primary)?.Report?.Of(partition);
        if (replica?.Role != ReplicaRole.Primary || replica.Epoch != recovery.Epoch)
            return;
        _recoveries.Remove(partition);
        var phases = new PhaseTimes(
            recovery.Detected,
            recovery.Decided,
            (now - recovery.CommittedAt).TotalMilliseconds
        );
        effects.Add(new PolicyEffect.Propose(new Change.RecordPhases(partition, recovery.Epoch, phases)));
    }
}
