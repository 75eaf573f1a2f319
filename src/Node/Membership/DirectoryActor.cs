using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Failover.Core.Membership;
using Failover.Core.Nodes;
using Failover.Core.Views;
using Failover.Core.Voting;

namespace Failover.Node.Membership;

/// <summary>
/// The host of this node's <see cref="Doorkeeper"/>: meets the members of the cluster and the processes that answer at a seed's address. Seeds are
/// asked directly, so that nodes find each other even while membership cannot converge.
/// </summary>
internal sealed class DirectoryActor : ReceiveActor, IDoorHost, IWithTimers
{
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly DirectorySetup _setup;
    private readonly ProcessId _process;
    private readonly DoorStation _door;
    private readonly WakeUp _wakeUp;
    private readonly IActorRef _splitWatch;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private GuestList? _shown;
    private FormationState? _state;

    /// <summary>The news of the process at each address that the doorkeeper does not need.</summary>
    private readonly Dictionary<NodeId, NodeInfo> _introduced = [];

    public DirectoryActor(DirectorySetup setup)
    {
        _setup = setup;
        _process = ProcessId.Of(setup.Self.Node, setup.Self.Incarnation);
        var self = new Caller(setup.Self.Node, setup.Self.Incarnation, setup.Self.Address)
        {
            Formation = setup.Formation,
            Voters = setup.Voters,
            Speaks = LevelRange.Own,
        };
        var seeds = setup.Peers.Seeds(setup.Seeds.Select(s => s.ToString()), _cluster.SelfAddress.Protocol);
        var options = new DoorOptions(self, seeds) { Remembered = setup.Remembered };
        _door = new DoorStation(new Doorkeeper(options, setup.SightOf), this);
        _wakeUp = new WakeUp(Context.System.Scheduler, setup.Clock, Self, DoorInput.DeadlineReached.Instance);
        _splitWatch = Context.ActorOf(Props.Create(() => new SplitWatch(setup)), "split-watch");

        Receive<Introduction>(OnIntroduction);
        Receive<ClusterEntry>(entry => entry.Step(_state, Now));
        Receive<DoorInput.Learned>(OnLearned);
        Receive<ClusterEvent.MemberRemoved>(_ => { });
        Receive<ClusterEvent.IMemberEvent>(OnMember);
        Receive<ClusterEvent.ReachableMember>(e => _door.Tell(new DoorInput.Found(e.Member.Address.ToString())));
        Receive<SecretsRead>(_ => ShowPassport());
        Receive<DoorInput>(_door.Tell);
    }

    /// <summary>Set by the base class.</summary>
    public ITimerScheduler Timers { get; set; } = null!;

    public Instant Now => _setup.Clock.Now;

    public WallTime WallNow => _setup.Clock.WallNow;

    public void WakeDoor(Instant? at) => _wakeUp.At(at);

    protected override void PreStart()
    {
        _setup.Directory.Add(_setup.Self);
        ShowPassport();
        Context.System.EventStream.Publish(new NodeMet(_setup.Self));
        Context.System.EventStream.Subscribe(Self, typeof(DoorInput));
        _cluster.Subscribe(
            Self,
            ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
            typeof(ClusterEvent.IMemberEvent),
            typeof(ClusterEvent.ReachableMember)
        );
        _door.Tell(DoorInput.DeadlineReached.Instance);
    }

    protected override void PostStop()
    {
        _wakeUp.At(null);
        Context.System.EventStream.Unsubscribe(Self);
        _cluster.Unsubscribe(Self);
    }

    private void OnMember(ClusterEvent.IMemberEvent change)
    {
        var member = change.Member;
        var status = member.Status.ToString().ToLowerInvariant();
        Context.System.EventStream.Publish(new Happening("membership", $"{member.Address} is {status}"));
        if (member.UniqueAddress == _cluster.SelfUniqueAddress)
        {
            Timers.Cancel(nameof(ClusterEntry));
            _setup.Board.HasCluster = member.Status is MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up;
        }

        // A member that joins is a new process, even at a known address.
        if (
            member.UniqueAddress != _cluster.SelfUniqueAddress
            && change is ClusterEvent.MemberJoined or ClusterEvent.MemberUp or ClusterEvent.MemberWeaklyUp
        )
            _door.Tell(new DoorInput.Found(member.Address.ToString()));
    }

    private void OnLearned(DoorInput.Learned learned)
    {
        _state = learned.State;
        _splitWatch.Tell(learned.State);
        _door.Tell(learned);
        RememberPeers();
    }

    private void RememberPeers()
    {
        try
        {
            if (_state is not null)
                _setup.Peers.Update(_setup.Directory.Nodes.Values, _state);
        }
        catch (StorageException failed)
        {
            _log.Warning("after a restart this node may find its peers only through its seeds: {0}", failed.Message);
        }
    }

    private void OnIntroduction(Introduction introduction)
    {
        _introduced[introduction.Node.Node] = introduction.Node;
        _door.Tell(new DoorInput.Greeted(introduction.Greeting));
    }

    public void Stepped(Doorkeeper door)
    {
        // Those who are told of a guest may be spoken to by it at once.
        if (door.Guests != _shown)
            ShowPassport();
        _setup.Directory.Standing = new Standing(door.TakesPart, door.Refusals);
    }

    private void ShowPassport()
    {
        _shown = _door.Door.Guests;
        Passport.Of(Context.System).Renew(_process, _shown, _setup.Secrets.Current);
    }

    public void Perform(DoorEffect effect)
    {
        switch (effect)
        {
            case DoorEffect.Greet greet:
                var speaker = greet.Greeting.From.Node;
                var info = speaker == _setup.Self.Node ? _setup.Self : _setup.Directory.Find(speaker)!;
                Context
                    .ActorSelection($"{greet.Address}/user/{ActorNames.Directory}")
                    .Tell(new Introduction(info, greet.Greeting));
                break;
            case DoorEffect.Met met:
                var node = _introduced[met.Guest.Node];
                if (_setup.Directory.Add(node))
                    Context.System.EventStream.Publish(new NodeMet(node));
                RememberPeers();
                break;
            case DoorEffect.Forgot forgot:
                if (_setup.Directory.Remove(forgot.Guest.Node) is { } removed)
                    Context.System.EventStream.Publish(new NodeForgotten(removed));
                break;
            case DoorEffect.Entered:
                JoinCluster();
                break;
            case DoorEffect.StartAbove above:
                _setup.StartAbove(above.Known);
                break;
            case DoorEffect.Noted noted:
                _log.Warning("{0}", noted.Message);
                Context.System.EventStream.Publish(new Happening("membership", noted.Message));
                break;
            default:
                throw new System.Diagnostics.UnreachableException($"Unhandled effect: {effect}");
        }
    }

    /// <summary>Only the seeds that have not turned out to be strangers: a stranger's cluster would take this node in.</summary>
    private void JoinCluster()
    {
        var own = _setup
            .Seeds.Where(s => !_setup.Peers.Exist && !_door.Door.IsStranger(s.ToString()))
            .ToImmutableList();
        if (!own.IsEmpty)
            _cluster.JoinSeedNodes(own);
        // Akka.NET starts a cluster on the first seed when its timeout ends, even if a peer has just started one.
        if (own.FirstOrDefault() == _cluster.SelfAddress)
            _setup.Board.HasCluster = true;
        var entry = new ClusterEntry(_cluster, _setup, own);
        Timers.StartPeriodicTimer(nameof(ClusterEntry), entry, ClusterEntry.StepEvery);
    }
}

/// <summary>The parts of the node that the directory's actor uses.</summary>
/// <param name="Voters">The configured ones.</param>
/// <param name="Formation">The one that the disk remembers.</param>
/// <param name="Remembered">Its state, as far as the disk remembers it.</param>
/// <param name="Seeds">Where the others may be.</param>
/// <param name="SightOf">The voter's picture of a node.</param>
/// <param name="StartAbove">Ends this run, and begins one above an incarnation that the others know.</param>
internal sealed record DirectorySetup(
    NodeInfo Self,
    ImmutableArray<NodeId> Voters,
    FormationId? Formation,
    FormationState? Remembered,
    IReadOnlyCollection<Address> Seeds,
    PeerDirectory Directory,
    MonotonicClock Clock,
    SecretSource Secrets,
    Func<NodeId, PeerSight?> SightOf,
    Action<Incarnation> StartAbove,
    RememberedPeers Peers,
    StatusBoard Board
);
