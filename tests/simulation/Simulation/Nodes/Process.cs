using Failover.Core.Detection;
using Failover.Core.Leases;
using Failover.Core.Membership;
using Failover.Core.Routing;
using Failover.Core.Voting;
using Failover.Monitor.Policy;
using Failover.Simulation.Application;
using Failover.Simulation.Clients;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation.Nodes;

/// <summary>One run of a node: the host of its machines, in a simulated world.</summary>
internal sealed partial class Process : IVoterHost, IPolicyHost, IAdmissionHost, IRouterHost
{
    private static readonly TimeSpan _maxHandOver = TimeSpan.FromMicroseconds(100);

    private readonly World _world;
    private readonly Machine _machine;
    private readonly VoterDriver _voter;
    private readonly Alarm _alarm;
    private readonly Dictionary<PolicyDriver, Alarm> _policyAlarms = [];

    private readonly AdmissionDriver _admission;
    private readonly Alarm _admissionAlarm;
    private readonly RouterDriver _router;
    private readonly Alarm _routerAlarm;
    private readonly ProcessId _id;

    /// <summary>Where each node that was met runs.</summary>
    private readonly Dictionary<NodeId, Machine> _peers = [];

    /// <summary>The run of each other node that this one is connected to, or was last.</summary>
    private readonly Dictionary<Machine, (long Run, bool Open)> _links = [];
    private readonly List<Change.OfVoters> _voterChanges = [];
    private PolicyDriver? _monitor;
    private PolicyDriver? _standIn;
    private TimeSpan _dataHearsAt;
    private TimeSpan _voterHearsAt;

    /// <summary>The connection that a heartbeat came on. It ends with the process that sent it.</summary>
    private sealed record Link(Machine From, long Run);

    public Process(World world, Machine machine, Settings settings)
    {
        Settings = settings;
        Service =
            world.Scenario is { MixesSettings: true, Outsiders: [] } && machine.HasData
                ? new ServiceDriver(world, this)
                : null;
        _world = world;
        _machine = machine;
        Handler = machine.HasData && world.Application is { } application ? new(world, this, application) : null;
        StartedAt = world.Now;
        NodeStatus = new SharedNodeStatus(world.Scenario.Partitions);
        Profile = new(world.ZoneOf(machine), machine.HasData, MayMonitor: true)
        {
            Copies = world.Members.Copies,
            MinInSync = settings.MinInSync,
            AwaitsAdd = machine.Joins,
        };
        var options = new VoterOptions
        {
            Self = machine.Name,
            Incarnation = new Incarnation(machine.Run),
            Voters = Voters,
            SupportedLevels = machine.SupportedLevels,
            Profile = Profile,
            Registrations =
                world.Scenario.HasRegistrations ? DrawRegistrations(world.Random)
                : Handler is null ? null
                : [],
            Lease = settings.Lease,
            Detection = settings.Detection,
            SlowNodeProbation = TimeSpan.FromSeconds(2),
            Application = Service is null ? default : ServiceDriver.LimitsOf(settings),
        };
        _voter = new VoterDriver(
            new Voter(options, NodeStatus, machine.Acceptor, machine.Formation, machine.Clock),
            this
        );
        _alarm = new Alarm(world, machine, () => Tell(VoterInput.DeadlineReached.Instance));
        var self = new PeerIdentity(machine.Name, options.Incarnation, machine.Address)
        {
            Formation = machine.Formation,
            Voters = Voters,
            SupportedLevels = machine.SupportedLevels,
        };
        _id = self.Process;
        var admission = new AdmissionOptions(self, [.. world.Machines.Concat(world.Outsiders).Select(m => m.Address)])
        {
            Remembered = machine.Acceptor.State,
        };
        _admission = new AdmissionDriver(new PeerAdmission(admission, node => _voter.Voter.StatusOf(node, Now)), this);
        _admissionAlarm = new Alarm(world, machine, () => Tell(AdmissionInput.DeadlineReached.Instance));
        var clocks = new PeerClocks(node => _voter.Voter.StatusOf(node, Now)?.Clock);
        var router = new Router(machine.Name, options.Incarnation, HasMet, LastHeardOf) { Clocks = clocks };
        _router = new RouterDriver(router, this);
        _routerAlarm = new Alarm(world, machine, () => Tell(RouterInput.DeadlineReached.Instance));
        _replicas = new ReplicaHost?[world.Scenario.Partitions];
        OpenFirstReplicas();
    }

    public Settings Settings { get; }

    public ServiceDriver? Service { get; }

    public HandlerDriver? Handler { get; }

    public FormationState? State => _voter.Voter.State;

    /// <summary>The changes of voters that this node's deciders have proposed, and whose proposals have not ended.</summary>
    public IEnumerable<Change.OfVoters> VoterChanges => _voterChanges;

    /// <summary>The evictions that this node's primaries have proposed, and whose outcome is not known yet.</summary>
    public IEnumerable<Change> PendingEvictions => _voter.Voter.PendingChanges.OfType<Change.RemoveInSync>();

    public TimeSpan StartedAt { get; }

    public bool HasLostVotes { get; private set; }
    public bool IsExcluded => _admission.Admission.IsExcluded;

    public Machine Machine => _machine;

    public SharedNodeStatus NodeStatus { get; }

    public Instant Now => _machine.Clock;

    /// <summary>As configured. A stranger's formation is its own.</summary>
    private ImmutableArray<NodeId> Voters =>
        _machine is { IsOutsider: true, Acceptor.State: { } state } ? state.Voters
        : _machine.Joins ? []
        : _world.Voters;

    public TimeSpan Timeout { get; } = TimeSpan.FromSeconds(2);

    public WallTime WallNow => _world.Clocks.WallAt(_machine.WallError);

    public void Start()
    {
        if (_machine.HasData)
            _voter.Add(_standIn = NewPolicy(PolicyRole.StandIn));
        // An older release takes every process for one of its own that it hears of.
        foreach (
            var other in _world.Intruders.IsForeignNode(_machine)
                ? _world.Machines.Where(m => m.Name != _machine.Name)
                : []
        )
            OnMet(new PeerIdentity(other.Name, new Incarnation(other.Run), other.Address));
        Tell(AdmissionInput.DeadlineReached.Instance);
        Tell(VoterInput.DeadlineReached.Instance);
        Service?.Look();
        Handler?.Look();
    }

    public void Tell(VoterInput input)
    {
        if (_world.Network.Rules?.Intercept(_machine, input, _voter.Tell) != true)
            _voter.Tell(input);
    }

    public void Tell(AdmissionInput input) => _admission.Tell(input);

    public void Tell(RouterInput input) => _router.Tell(input);

    public void Tell(PartitionId partition, ReplicaInput input) =>
        Across(ref _dataHearsAt, () => ReplicaOf(partition)?.Tell(input));

    /// <summary>A replica tells the voter.</summary>
    public void TellAcross(VoterInput input) => Across(ref _voterHearsAt, () => Tell(input));

    /// <summary>One that was stopped hears nothing more.</summary>
    public void Tell(PolicyDriver policy, PolicyInput input)
    {
        if (policy == _standIn || policy == _monitor)
            policy.Tell(input);
    }

    public void WakeVoter(Instant at) => _alarm.Rearm(at);

    public void WakeAdmission(Instant? at) => _admissionAlarm.Rearm(at);

    public void WakeRouter(Instant? at) => _routerAlarm.Rearm(at);

    public void Wake(PolicyDriver policy, Instant? at)
    {
        if (!_policyAlarms.TryGetValue(policy, out var alarm))
            _policyAlarms[policy] = alarm = new Alarm(_world, _machine, () =>
                Tell(policy, PolicyInput.DeadlineReached.Instance)
            );
        alarm.Rearm(at);
    }

    /// <summary>The two lanes run beside each other: what one tells the other arrives a little later, in its order.</summary>
    private void Across(ref TimeSpan arrivesAt, Action tell)
    {
        var next = _world.Now + (_maxHandOver * _world.Random.Unit());
        arrivesAt = next > arrivesAt ? next : arrivesAt;
        _world.For(_machine, arrivesAt, tell);
    }

    public void Perform(VoterEffect effect)
    {
        switch (effect)
        {
            case VoterEffect.Beat beat:
                Connect();
                var link = new Link(_machine, _machine.Run);
                foreach (var other in _peers.Values)
                    _world.Network.Send(_machine, other, p =>
                        p.Tell(new VoterInput.HeartbeatReceived(beat.Heartbeat, link))
                    );
                break;
            case VoterEffect.Vote { Link: Link asked } vote:
                _world.Network.Send(
                    _machine,
                    asked.From,
                    p => p.Tell(new VoterInput.LeaseResponsesReceived(vote.Responses)),
                    asked.Run
                );
                break;
            case VoterEffect.Send send:
                Send(send.To, p => p.Tell(new VoterInput.Received(_machine.Name, send.Message)), isData: false);
                break;
            case VoterEffect.ProbeDataLink probe:
                var (reply, run) = (new VoterInput.DataLinkReplied(probe.To, probe.SentAt), _machine.Run);
                Send(probe.To, p => _world.Network.SendData(p._machine, _machine, _ => Tell(reply), run));
                break;
            case VoterEffect.SaveVotes save:
                Save(save.State);
                break;
            case VoterEffect.SaveFormation save:
                _machine.Formation = save.Formation;
                break;
            case VoterEffect.StateLearned learned:
                if (!_machine.IsOutsider)
                    _world.Register.Committed(learned.State);
                break;
            case VoterEffect.StartReplica start:
                Across(ref _dataHearsAt, () => StartReplica(start.Partition));
                break;
            case VoterEffect.ProposalEnded { ReplyTo: Action<ProposalOutcome> whenEnded } ended:
                whenEnded(ended.Outcome);
                break;
            case VoterEffect.ProposalEnded { Change: Change.OfVoters change }:
                _voterChanges.Remove(change);
                break;
            case VoterEffect.FormationRead or VoterEffect.Observed or VoterEffect.ProposalEnded:
                break;
            case VoterEffect.LogMessage { Kind: "health" } warning
                when _world.Scenario is { ClockSkew: < 0.048, Outsiders: [] }:
                throw new Violation("no false alarm", warning.Message);
            case VoterEffect.LogMessage logged:
                if (_world.Logs)
                    _world.Log($"{_machine.Name} notes: {logged.Message}");
                break;
            default:
                throw new System.Diagnostics.UnreachableException($"Unhandled effect: {effect}");
        }
    }

    public void Perform(PolicyEffect effect, PolicyDriver policy)
    {
        if (_world.Logs)
            _world.Log($"{_machine.Name} decides: {effect}");
        if (effect is PolicyEffect.Propose { Change: Change.RaiseLevel or Change.Create { Level.Value: > 4 } })
            _world.Upgrade.LevelProposedAt ??= _world.Now;
        switch (effect)
        {
            case PolicyEffect.Propose propose when !_machine.IsOutsider:
                _world.Triggers.Decided(_machine, propose.Change);
                if (propose.Change is Change.OfVoters change)
                    _voterChanges.Add(change);
                if (propose.Change is Change.Promote promote)
                    _world.Ledgers[promote.Partition.Value].Losses.PromotionDecided(promote, Replaced);
                break;
            case PolicyEffect.SwitchOver healthy:
                _world.Network.SendData(_machine, _world.MachineOf(healthy.Primary), p =>
                    p.SwitchOver(healthy.Partition, to: null)
                );
                break;
            case PolicyEffect.MoveAway move:
                var run = _machine.Run;
                void Answer(Process from, RequestOutcome outcome) =>
                    _world.Network.SendData(
                        from._machine,
                        _machine,
                        _ => Tell(policy, PolicyInput.MoveEnded.With(move, outcome)),
                        run
                    );
                _world.Network.SendData(_machine, _world.MachineOf(move.Primary), p =>
                    p.Ask(move.Partition, move.Request, outcome => Answer(p, outcome))
                );
                break;
        }
    }

    /// <summary>How far a partition's log has come, for all that this node knows.</summary>
    private Position? LastHeardOf(PartitionId partition) =>
        NodeStatus.FurthestOf(partition, _voter.Voter.PeerStatuses(Now).Values);

    public void Perform(RouterEffect effect)
    {
        switch (effect)
        {
            case RouterEffect.Ask { Request: ClientRequest pending } ask:
                var (id, run, request) = (pending.Id, _machine.Run, pending.NextAttempt());
                Send(ask.Node, p =>
                    p.Ask(pending.Partition, request, outcome =>
                        _world.Network.SendData(
                            p._machine,
                            _machine,
                            _ => Tell(new RouterInput.Answered(id, outcome)),
                            run
                        )
                    )
                );
                break;
            case RouterEffect.End { Request: ClientRequest pending } end:
                if (Now >= pending.Deadline && pending.Stamp is { } session)
                    _world.Workload.TimedOut.Add((session.Client, session.Request));
                if (
                    end.Answer is RoutingResult.Outcome { Value: RequestOutcome.Refused }
                    && pending.Command is { } refused
                )
                    _world.Workload.Refusals.Add(pending.Partition, refused);
                pending.Answered(end.Answer);
                break;
        }
    }

    private void Save(AcceptorState votes)
    {
        if (_machine.Logs.Any(l => l.Failing))
        {
            HasLostVotes = true;
            Tell(new VoterInput.VotesLost("no space left on device"));
            return;
        }

        _world.For(
            _machine,
            _world.Now + (_world.Scenario.DiskLatency * _world.Random.Unit()) + _world.Disks.SlowDisk(_machine),
            () =>
            {
                _machine.Acceptor = votes;
                // While the original is frozen, a twin may learn what that one promised, and vote in its place.
                if (!_machine.IsOutsider || _world.Intruders.IsTwin(_machine))
                    _world.Register.Persisted(_machine.Name, votes);
                Tell(VoterInput.VotesSaved.Instance);
            }
        );
    }

    public void OnReplicaMessage(PartitionId partition, ReplicaInput.Received received) =>
        ReplicaOf(partition)?.Tell(received);

    public void Propose(Change change, TimeSpan timeout, Action<ProposalOutcome> ended) =>
        Tell(new VoterInput.Propose(ended, change, WallNow, timeout));

    /// <summary>The singleton moved here. Its memory is only a cache.</summary>
    public void StartMonitor()
    {
        if (_monitor is not null)
            return;
        Tell(new VoterInput.MonitorRuns(true));
        _voter.Add(_monitor = NewPolicy(PolicyRole.Monitor));
    }

    public void StopMonitor()
    {
        if (_monitor is null)
            return;
        _voter.Remove(_monitor);
        _monitor = null;
        Tell(new VoterInput.MonitorRuns(false));
    }

    public void Force(PartitionId partition, bool acceptDataLoss) =>
        (_monitor ?? _standIn)?.Tell(new PolicyInput.FailoverForced(new OperatorToken(1), partition, acceptDataLoss));

    public void SwitchOver(PartitionId partition, NodeId? to) =>
        Ask(partition, token => new ReplicaInput.Switchover(token, to, "an operator asked for it"), _ => { });

    /// <returns>Null for a process that reports none, as in release 0.4.0.</returns>
    private static Registration[]? DrawRegistrations(SeededRandom random) =>
        random.Chance(0.1)
            ? null
            :
            [
                .. Enum.GetValues<RegistrationKind>()
                    .Where(_ => random.Chance(0.7))
                    .Select(kind => new Registration(kind, "a")),
            ];

    private PolicyDriver NewPolicy(PolicyRole policyRole)
    {
        var options = new PolicyOptions
        {
            Self = _machine.Name,
            Voters = _machine.Joins ? [] : _world.Voters,
            RebuildAfter = _world.Scenario.RebuildAfter,
            RebalanceAfter = TimeSpan.FromSeconds(1),
            ConcurrentMoves = _world.Scenario.ConcurrentMoves,
            Partitions = _world.Scenario.Partitions,
            NewFormation = new FormationId(_world.Random.Guid()),
            PolicyRole = policyRole,
            Detection = Settings.Detection,
            AbsenceTimeout = Settings.AbsenceTimeout,
            RecoveryWait = Settings.RecoveryWait,
        };
        return new PolicyDriver(new MonitorPolicy(options), this);
    }
}
