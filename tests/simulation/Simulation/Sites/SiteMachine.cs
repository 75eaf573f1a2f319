using Failover.Core.Detection;
using Failover.Core.Leases;
using Failover.Core.Membership;
using Failover.Core.Sites;
using Failover.Core.Store;
using Failover.Core.Voting;
using Failover.Monitor.Policy;
using Failover.Simulation.Checks;
using Failover.Simulation.Execution;
using Failover.Simulation.Nodes;

namespace Failover.Simulation.Sites;

/// <summary>
/// A whole site: a formation of one node, with the machines and the keeper that run in production. Its disk survives the
/// end of its process. With mixed settings a second keeper stands for another node that could be primary.
/// </summary>
internal sealed class SiteMachine(SitesWorld world, string name, double clockRate)
    : IVoterHost,
        IPolicyHost,
        IReplicaHost
{
    private static readonly PartitionId P0 = new(0);

    private readonly NodeId _node = new(name);
    private readonly SimulatedLog _log = new(new DataId(world.Random.Guid()));
    private AcceptorState _votes = AcceptorState.Initial;
    private FormationId? _formation;
    private TimeSpan _startedAt;
    private TimeSpan _clockStart;

    // Of the process that runs.
    private readonly Dictionary<RequestToken, Action<RequestOutcome>> _requests = [];
    private VoterDriver _voter = null!;
    private ReplicaDriver _replica = null!;
    private PolicyDriver _monitor = null!;
    private SiteNode[] _nodes = [];
    private SharedNodeStatus _nodeStatus = null!;
    private ChangeRecorder? _changes;
    private bool _isCopying;

    /// <summary>The last step has released the lease, and the effects that precede the release are still being performed.</summary>
    private bool _isReleasePending;
    private long _ids;

    public string Name => name;

    /// <summary>Grows with every start; 0 while no process runs.</summary>
    public long Run { get; private set; }

    public bool IsUp { get; private set; }

    /// <summary>Its process runs the last release.</summary>
    public bool IsOlderRelease { get; private set; }

    public SiteMachine Other { get; set; } = null!;

    public Replica Replica => _replica.Replica;

    /// <summary>The tails that this site has kept for a person to look at.</summary>
    public List<DivergedTail> Tails { get; } = [];

    public FormationState? State => _voter.Voter.State;

    /// <summary>Starts anew at an arbitrary point: nobody may compare the clocks of two processes.</summary>
    public Instant Now => new(_clockStart + ((world.Now - _startedAt) * clockRate));

    public TimeSpan Timeout { get; } = TimeSpan.FromSeconds(5);

    public WallTime WallNow => new((long)(TimeSpan.FromDays(21_100) + world.Now).TotalMilliseconds);

    /// <summary>Whether an acknowledgement may leave this site now.</summary>
    public bool MayAcknowledge =>
        IsUp
        && Replica is { Role: ReplicaRole.Primary or ReplicaRole.Draining, View.Follows: false }
        && (!Replica.Released || _isReleasePending)
        && _nodeStatus.LeaseOf(P0).Current is { HeldUntil: { } until } lease
        && lease.Epoch == Replica.Epoch
        && until > Now;

    /// <summary>Whether any of its nodes could acknowledge, if it were primary.</summary>
    public bool IsHeld => IsUp && (Holds(_nodes[0]) || (_nodes.Length > 1 && Holds(_nodes[1])));

    public override string ToString() =>
        $"[{name} {State?.Site} {State?.Site?.Witness} {Replica.View} {Replica.Role} {Replica.Last} committed {Replica.Commit}, lease {_nodeStatus.LeaseOf(P0).Current}, site {_nodeStatus.SiteHeldUntil}, now {Now}]";

    public void Start()
    {
        (IsUp, Run, _startedAt) = (true, Run + 1, world.Now);
        _clockStart = TimeSpan.FromHours(world.Random.Below(1_000));
        IsOlderRelease = world.Scenario.IsUpgrade && Run == 1;
        _requests.Clear();
        _isCopying = false;
        _nodeStatus = new SharedNodeStatus(1) { SiteHeldUntil = null };
        _nodes = [new SiteNode(world, this, _nodeStatus)];
        if (world.Scenario.MixesSettings)
            _nodes = [_nodes[0], new SiteNode(world, this, new SharedNodeStatus(1))];
        var voter = new Voter(
            new VoterOptions
            {
                Self = _node,
                Incarnation = new Incarnation(Run),
                Voters = new VoterConfiguration([_node], []),
                SupportedLevels = IsOlderRelease ? Machine.LastRelease : ProtocolLevelRange.Own,
                Lease = new LeaseOptions { Interval = SitesWorld.BeatEvery },
            },
            _nodeStatus,
            _votes,
            _formation,
            Now
        );
        var replay = _log.Replay(ReplicaOptions.DefaultSessionCapacity);
        var replica = new Replica(
            new ReplicaOptions
            {
                Self = new ReplicaId(_node, _log.Data),
                Partition = P0,
                Run = new Incarnation(Run),
                RetainedEntries = world.Scenario.RetainedEntries,
            },
            replay.Committed,
            replay.Entries,
            _nodeStatus.LeaseOf(P0)
        );
        replica.Executor = new ScriptExecutor(world.ExecutionRandom);
        replica.Changes = _changes = new ChangeRecorder(replica);
        _replica = new ReplicaDriver(replica, P0, _nodeStatus, SitesWorld.BeatEvery, this);
        _replica.Begin();
        _voter = new VoterDriver(voter, this);
        var policy = new PolicyOptions
        {
            Self = _node,
            Voters = [_node],
            NewFormation = new FormationId(world.Random.Guid()),
            PolicyRole = PolicyRole.Monitor,
            Detection = new DetectionOptions(),
        };
        _monitor = new PolicyDriver(new MonitorPolicy(policy), this);
        _voter.Add(_monitor);
        Beat(Run);
    }

    public void Crash()
    {
        IsUp = false;
        _log.Crash(world.Random);
    }

    public void Ask(Func<RequestToken, ReplicaInput> request, Action<RequestOutcome> answered)
    {
        var token = new RequestToken(++_ids);
        _requests.Add(token, answered);
        Tell(request(token));
    }

    /// <summary>The other site asks how this one stands, and perhaps for time.</summary>
    public void OnAsked(Change.GrantSite? grant, Action<SiteReport, long?> answer)
    {
        var node = world.SettingsRandom.Pick(_nodes);
        if (grant is null)
            answer(node.Describe(), null);
        else
            Propose(grant, outcome => answer(node.Describe(), outcome is ProposalOutcome.Done ? grant.Term : null));
    }

    public void HandOver() => Propose(new Change.CedeSite(Other.Name), _ => { });

    public void Restore(Epoch floor) => Propose(new Change.RaiseEpochs(floor), _ => { });

    public void RestartSecondNode()
    {
        _nodes[1].HasExited = true;
        _nodes[1] = new SiteNode(world, this, new SharedNodeStatus(1));
    }

    /// <summary>In a pair without a witness the order is unsafe by design, so it is not given.</summary>
    /// <returns>Null if the order was given; otherwise the reason.</returns>
    public string? TakeOver()
    {
        if (State?.Site?.Witness?.Id == Guid.Empty)
            return "the pair has no witness";
        if (_nodes[0].Coordinator.WhyNotTakeOver(Now) is not null)
            return "the command refuses it";
        _nodes[0].Tell(SiteInput.TakeoverOrdered.Instance);
        return null;
    }

    public SiteReport Report() =>
        SiteReport.Of(name, State, (_, _) => _nodeStatus.Report(Now) is [var own] ? own : null);

    private bool Holds(SiteNode node) => node.Coordinator.HeldUntil(Now) > Now;

    /// <summary>The site's regular work: heartbeats, everybody's deadlines, and reading the other site's log.</summary>
    private void Beat(long run)
    {
        if (!IsUp || run != Run)
            return;
        Tell(VoterInput.DeadlineReached.Instance);
        Tell(ReplicaInput.DeadlineReached.Instance);
        _monitor.Tell(PolicyInput.DeadlineReached.Instance);
        foreach (var node in _nodes)
            node.Tell(SiteInput.DeadlineReached.Instance);
        Copy();
        // A little late, so that each beat finds its deadline reached.
        world.At(SitesWorld.BeatEvery * 1.01 / clockRate, () => Beat(run));
    }

    /// <summary>Reads what the other site has committed, if this one follows it.</summary>
    private void Copy()
    {
        if (_isCopying || Replica is not { Role: ReplicaRole.Primary, View.Follows: true })
            return;
        _isCopying = true;
        var previous = Replica.Last;
        void End() => _isCopying = false;
        ReadOther(
            token => new ReplicaInput.ReadLog(token, previous),
            End,
            read =>
            {
                if (read is RequestOutcome.LogRead { Entries: { IsEmpty: false } entries })
                    Ask(token => new ReplicaInput.Copy(token, previous, entries), _ => End());
                else if (read is RequestOutcome.LogDiverged)
                    ReadOther(token => new ReplicaInput.ReadSnapshot(token), End, all => Adopt(all, End));
                else
                    End();
            }
        );
    }

    private void ReadOther(Func<RequestToken, ReplicaInput> request, Action failed, Action<RequestOutcome> read) =>
        world.Request(this, Other, answer => Other.Ask(request, answer), failed, read);

    private void Adopt(RequestOutcome read, Action end)
    {
        if (read is RequestOutcome.SnapshotRead { Snapshot: var snapshot })
            Ask(token => new ReplicaInput.Adopt(token, snapshot), _ => end());
        else
            end();
    }

    private void Propose(Change change, Action<ProposalOutcome> ended) =>
        Tell(new VoterInput.Propose(ended, change, WallNow, Timeout));

    public void Tell(VoterInput input) => _voter.Tell(input);

    public void Tell(PartitionId partition, ReplicaInput input) => Tell(input);

    private void Tell(ReplicaInput input) => _replica.Tell(input);

    public void Perform(VoterEffect effect)
    {
        switch (effect)
        {
            case VoterEffect.SaveVotes save:
                _votes = save.State;
                Tell(VoterInput.VotesSaved.Instance);
                break;
            case VoterEffect.SaveFormation save:
                _formation = save.Formation;
                break;
            case VoterEffect.StateLearned { State: var state }:
                if (world.Logs)
                    world.Log(
                        $"{name} {state.Site} {state.Site?.Witness} {state.ViewOf(P0)} follows: {state.ViewOf(P0)!.Follows}"
                    );
                if (state.Site?.Witness is { IsPending: true })
                    world.OnWitnessProposed();
                foreach (var node in _nodes)
                    node.Tell(new SiteInput.Observed(Report()));
                break;
            case VoterEffect.ProposalEnded { ReplyTo: Action<ProposalOutcome> whenEnded } ended:
                whenEnded(ended.Outcome);
                break;
        }
    }

    public void Perform(PolicyEffect effect, PolicyDriver from)
    {
        if (world.Logs)
            world.Log($"{name} decides: {effect}");
    }

    public void Stepped(List<ReplicaEffect> effects)
    {
        _isReleasePending = effects.Exists(effect => effect is ReplicaEffect.ReleaseLease);
        Replica.Data.AppliedInStep.Clear();
        _changes?.EndStep();
    }

    public void Perform(ReplicaEffect effect)
    {
        switch (effect)
        {
            case ReplicaEffect.Append or ReplicaEffect.TruncateAfter or ReplicaEffect.Install:
                _log.Enqueue(effect);
                Sync();
                break;
            case ReplicaEffect.Response answer:
                if (_requests.Remove(answer.Token, out var answered))
                    answered(answer.Outcome);
                break;
            case ReplicaEffect.ReleaseLease:
                _isReleasePending = false;
                break;
            case ReplicaEffect.Serving when Replica.View is { Follows: false }:
                world.Promotions++;
                break;
            case ReplicaEffect.RunDetached { Request: var request }:
                var run = Run;
                request.Run(new ScriptExecutor(world.ExecutionRandom, isDetached: true));
                world.At(TimeSpan.FromMilliseconds(world.ExecutionRandom.Below(300)), () =>
                {
                    if (IsUp && run == Run)
                        Tell(new ReplicaInput.DetachedEnded(request));
                });
                break;
            case ReplicaEffect.ScheduleFlush:
                Tell(ReplicaInput.Flush.Instance);
                break;
            case ReplicaEffect.KeepTail kept:
                world.Log($"{name} keeps a tail of {kept.Tail.Entries.Length} behind {kept.Tail.Shared}");
                Tails.Add(kept.Tail);
                break;
        }
    }

    private void Sync()
    {
        if (_log.Syncing || !_log.HasPending)
            return;
        var (run, operations) = (Run, _log.BeginSync());
        world.At(world.Random.Between(TimeSpan.FromMicroseconds(50), TimeSpan.FromMilliseconds(2)), () =>
        {
            if (!IsUp || run != Run)
                return;
            Tell(new ReplicaInput.Persisted(_log.EndSync(operations)));
            if (Replica.Commit >= _log.Snapshot.At.Sequence + 50)
                _log.Checkpoint(Replica.TakeSnapshot());
            Sync();
        });
    }
}
