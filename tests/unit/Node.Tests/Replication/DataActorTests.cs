using System.Runtime.CompilerServices;
using System.Text;
using Akka.Actor;
using Akka.TestKit;
using Failover.Core.Consensus;
using Failover.Core.Leases;
using Failover.Core.Memory;
using Failover.Core.Store;
using Failover.Core.Voting;
using Failover.Messages;
using Failover.Node.Configuration;
using Failover.Node.Feed;
using Failover.Node.Membership;
using Failover.Node.Metrics;
using Failover.Node.Replication;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Replication;

/// <summary>The replica on app1, in memory; probes stand for its node's voter and for the replica on app2.</summary>
public sealed class DataActorTests : Akka.TestKit.Xunit.TestKit
{
    private const string SupervisorOfANode = "akka.actor.guardian-supervisor-strategy";
    private const int EarlyWrites = 8;
    private static readonly PartitionId P0 = new(0);
    private static readonly NodeId App2 = new("app2");
    private static readonly ReplicaId Self = new(new NodeId("app1"), new DataId(new Guid(1, 0, 0, new byte[8])));
    private static readonly ReplicaId Peer = new(App2, new DataId(new Guid(2, 0, 0, new byte[8])));

    private readonly MetricsRegistry _metrics = new();
    private readonly NodeMemory _memory = new(new(384 << 20));
    private readonly TestProbe _voter;
    private readonly TestProbe _peer;
    private readonly SharedNodeStatus _nodeStatus = new(1);
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly ChangeFeed _feed = new(TimeProvider.System);
    private readonly IActorRef _data;
    private readonly StrongBox<RecoveredReplica?> _content;

    public DataActorTests()
        : base(
            $"""
            akka.loglevel = WARNING
            {SupervisorOfANode} = "{ConfigurationLoader.Reference.GetString(
                SupervisorOfANode,
                "Akka.Actor.DefaultSupervisorStrategy"
            )}"
            """
        )
    {
        _voter = CreateTestProbe();
        _peer = CreateTestProbe();
        var peer = _peer.Ref;
        Sys.ActorOf(Props.Create(() => new Forwarder(peer)), ActorNames.Data(P0));
        var directory = new PeerDirectory(Sys);
        directory.Add(
            new NodeInfo(App2, new Incarnation(1), [NodeInfo.DataRole], "akka://test", "", "127.0.0.1", 1, "1")
        );
        var setup = new DataSetup(
            new ReplicaOptions
            {
                Self = Self,
                Partition = P0,
                Durable = false,
            },
            directory,
            new MonotonicClock(_time),
            _nodeStatus,
            _voter,
            new FailoverMetrics(_metrics),
            TimeSpan.FromSeconds(5),
            new CheckpointPolicy(1 << 20),
            new TailFiles("unused")
        )
        {
            Limits = new(1024, 1 << 20, 8 << 20, _memory) { ScriptTime = TimeSpan.FromSeconds(1) },
            Feed = _feed,
        };
        var nothing = new RecoveredReplica(Self.Data, Snapshot.Empty, [], [], null);
        var content = _content = new(nothing);
        _data = Sys.ActorOf(Props.Create(() => new DataActor(setup, null, content)));
    }

    [Fact]
    public async Task The_actor_does_not_keep_what_was_recovered()
    {
        await _data.Ask<ActorIdentity>(new Identify(0), TimeSpan.FromSeconds(30));

        Assert.Null(_content.Value);
    }

    [Fact]
    public void A_replica_of_no_formation_yet_waits_to_be_named()
    {
        _data.Tell(new ReplicaInput.FormationRead(null, 0));

        ExpectRole(ReplicaRole.Joining, 0);
        Assert.Equal(ReplicaRole.Joining, _nodeStatus.Of(P0)!.Role);
        _data.Tell(new Request.Write(1, P0, new Command.Put("k", "1"), null));
        ExpectMsg(new Response(1, RequestOutcome.NotPrimary.Instance));
    }

    [Fact]
    public void A_write_is_answered_when_the_lease_is_held()
    {
        Leads();
        _data.Tell(new Request.Write(7, P0, new Command.Put("k", "1"), null));
        ExpectNoMsg(TimeSpan.Zero);

        HoldsLease();

        ExpectMsg(
            new Response(7, new RequestOutcome.Written(new CommandResult.Stored(2, Created: true), new Epoch(1)))
        );
    }

    [Fact]
    public async Task Forwarded_requests_beyond_the_share_of_clients_are_dropped_until_others_are_answered()
    {
        Leads();
        var large = new Command.Put("k", new string('1', 1_000_000));
        for (var id = 1; id <= 40; id++)
            _data.Tell(new Request.Write(id, P0, large, null));
        _data.Tell(new Request.Write(41, P0, new Command.Put("small", "1"), null));
        await _data.Ask<ActorIdentity>(new Identify(0), TimeSpan.FromSeconds(30));
        Assert.InRange(_memory.UsedBy(MemoryUse.Clients), 20 << 20, _memory.Budget[MemoryUse.Clients]);

        HoldsLease();

        var answered = ReceiveN(23, TimeSpan.FromSeconds(30)).Select(answer => (int)((Response)answer).Id);
        Assert.Equal([.. Enumerable.Range(1, 22), 41], answered.Order());
        Assert.Equal(0, _memory.UsedBy(MemoryUse.Clients));
    }

    [Fact]
    public async Task The_metrics_say_what_a_replica_holds_also_while_it_is_busy()
    {
        Leads();
        HoldsLease();

        _data.Tell(new Request.Write(7, P0, new Command.Put("k", "1"), null));

        await AwaitAssertAsync(async () =>
        {
            using var metrics = new MemoryStream();
            await _metrics.WriteTo(metrics, CancellationToken.None);
            Assert.Contains(
                """failover_store_entries{partition="0"} 1""",
                Encoding.UTF8.GetString(metrics.ToArray()),
                StringComparison.Ordinal
            );
        });
    }

    [Fact]
    public void A_read_after_the_lease_was_lost_waits_for_the_next_though_nobody_said_so()
    {
        Leads();
        _data.Tell(new Request.Read(1, P0, "k"));
        ExpectNoMsg(TimeSpan.Zero);
        HoldsLease();
        ExpectMsg<Response>(a => Assert.Equal(1, a.Id));

        _nodeStatus.LeaseOf(P0).Publish(new Lease(new Epoch(1), null));
        _data.Tell(new Request.Read(2, P0, "k"));
        ExpectNoMsg(TimeSpan.Zero);
        HoldsLease();

        ExpectMsg<Response>(a => Assert.Equal(2, a.Id));
    }

    [Fact]
    public void A_lease_that_was_renewed_meanwhile_is_found_with_the_next_request()
    {
        Leads();
        _data.Tell(new Request.Read(1, P0, "k"));
        ExpectNoMsg(TimeSpan.Zero);
        HoldsLease(1);
        ExpectMsg<Response>();

        _nodeStatus.LeaseOf(P0).Publish(new Lease(new Epoch(1), new Instant(TimeSpan.FromHours(1))));
        _time.Advance(TimeSpan.FromMinutes(1));
        _data.Tell(new Request.Read(2, P0, "k"));

        ExpectMsg<Response>(a => Assert.Equal(2, a.Id));
    }

    [Fact]
    public void A_write_is_replicated_to_the_peer_and_answered_when_it_has_it()
    {
        Leads(Peer);
        HoldsLease();
        Acknowledges(ExpectEntries().Single().Sequence);
        ExpectNews();
        _data.Tell(new Request.Write(7, P0, new Command.Put("k", "1"), null));

        var entry = Assert.Single(ExpectEntries());
        Assert.Equal(new Command.Put("k", "1"), entry.Command);
        ExpectNoMsg(TimeSpan.Zero);
        Acknowledges(entry.Sequence);

        ExpectMsg<Response>(a => Assert.Equal(7, a.Id));
    }

    [Fact]
    public void A_replica_tells_what_it_holds_itself_whoever_leads()
    {
        Leads();
        HoldsLease();
        _data.Tell(new Request.Write(1, P0, new Command.Put("k", "1"), null));
        ExpectMsg<Response>();

        _data.Tell(new Request.Peek(2, P0, "k"));
        ExpectMsg(new Response(2, new RequestOutcome.ReadOne(new StoredValue("1", 2))));
        _data.Tell(new Request.CopyMap(3, P0));
        var all = ExpectMsg<Response>(answer => Assert.Equal(3, answer.Id)).Outcome;
        Assert.Equal("k", Assert.Single(Assert.IsType<RequestOutcome.ReadMany>(all).Entries).Key);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_stale_read_at_the_primary_sees_a_batch_that_was_answered_early(bool readsAll)
    {
        AnswersEarly(() =>
            _data.Tell(readsAll ? new Request.CopyMap(EarlyWrites + 1, P0) : new Request.Peek(EarlyWrites + 1, P0, "k"))
        );

        var read = ExpectMsg<Response>().Outcome;
        var value = readsAll
            ? Assert.Single(Assert.IsType<RequestOutcome.ReadMany>(read).Entries).Value
            : Assert.IsType<RequestOutcome.ReadOne>(read).Value;
        Assert.Equal($"{EarlyWrites}", value?.Json);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_watch_at_the_primary_starts_after_a_batch_that_was_answered_early(bool listsAll)
    {
        var listing = Task.FromResult<PartitionListing?>(null);

        var end = AnswersEarly(() => listing = _feed.History.List(P0.Value, listsAll ? default(Bytes?) : "k"));

        var listed = Assert.IsType<PartitionListing>(await listing);
        Assert.Equal(end, listed.At.Sequence);
        Assert.Equal(listed.At.Version, Assert.Single(listed.Items).Version);
    }

    [Fact]
    public void A_change_of_the_view_is_asked_of_the_register_and_its_end_counts()
    {
        Leads(Peer);
        HoldsLease();
        ExpectEntries();

        _data.Tell(new ReplicaInput.ProcessGone(App2));

        var propose = (VoterInput.Propose)_voter.FishForMessage(m => m is VoterInput.Propose);
        var remove = Assert.IsType<Change.RemoveInSync>(propose.Change);
        Assert.Equal(Peer, remove.Replica);
        _voter.Send(_data, new ReplicaInput.ProposalEnded(remove, new ProposalOutcome.Done(State(2, 1))));
        _data.Tell(new Request.Write(7, P0, new Command.Put("k", "1"), null));
        ExpectMsg<Response>(a => Assert.IsType<RequestOutcome.Written>(a.Outcome));
    }

    [Fact]
    public void A_replica_whose_actor_breaks_shows_as_failed_and_is_not_started_again_on_what_it_began_with()
    {
        Leads();
        Watch(_data);

        EventFilter
            .Exception<InvalidOperationException>()
            .ExpectOne(() => _data.Tell(new SiteRequestMessage(_ => throw new InvalidOperationException())));

        ExpectTerminated(_data);
        ExpectRole(ReplicaRole.Failed, 1);
        Assert.Equal(ReplicaRole.Failed, _nodeStatus.Of(P0)!.Role);
        Assert.NotNull(_nodeStatus.Of(P0)!.Fault);
    }

    private static FormationState State(long version, long epoch, params ReplicaId[] others) =>
        new(
            new FormationId(new Guid(9, 0, 0, new byte[8])),
            version,
            [Self.Node, App2],
            ImmutableSortedDictionary<PartitionId, View>.Empty.Add(
                P0,
                new View(new Epoch(epoch), Self, [Self, .. others])
            ),
            Paused: false,
            Maintenance: [],
            History: []
        );

    private void Leads(params ReplicaId[] others)
    {
        _nodeStatus.Wall = new(Own: 1000, Low: 1000, High: 1000);
        _data.Tell(new ReplicaInput.FormationRead(null, 0));
        ExpectRole(ReplicaRole.Joining, 0);
        _data.Tell(new ReplicaInput.ViewCommitted(State(1, 1, others).ViewOf(P0)!, 1));
    }

    /// <summary>As the heartbeat does it: the replica is told only when it waits for the lease.</summary>
    private void HoldsLease(long untilSeconds = 3600)
    {
        // Nothing is granted for an epoch before its heartbeat has claimed it, which the replica's promotion brings about.
        AwaitCondition(() => _nodeStatus.Of(P0) is { Role: ReplicaRole.Primary or ReplicaRole.Promoting });
        var lease = new Lease(new Epoch(1), new Instant(TimeSpan.FromSeconds(untilSeconds)));
        if (_nodeStatus.LeaseOf(P0).Publish(lease))
            _data.Tell(ReplicaInput.LeaseRenewed.Instance);
    }

    /// <summary>Commits a batch of writes to the key <c>k</c> that is large enough to be answered before it is applied.</summary>
    /// <param name="meanwhile">Sends a message that arrives between the two.</param>
    /// <returns>The batch's last sequence number.</returns>
    private long AnswersEarly(Action meanwhile)
    {
        Leads(Peer);
        HoldsLease();
        Acknowledges(NextBatchEnd());
        Put(0);
        Acknowledges(NextBatchEnd());
        ExpectMsg<Response>();
        Together(() =>
        {
            for (var id = 1; id <= EarlyWrites; id++)
                Put(id);
        });

        var end = NextBatchEnd();
        Together(() =>
        {
            Acknowledges(end);
            meanwhile();
        });

        Assert.All(ReceiveN(EarlyWrites), answer => Assert.IsType<RequestOutcome.Written>(((Response)answer).Outcome));
        return end;

        void Put(int id) => _data.Tell(new Request.Write(id, P0, new Command.Put("k", $"{id}"), null));
        long NextBatchEnd() => ExpectEntries() is [.., var last] ? last.Sequence : NextBatchEnd();
    }

    /// <summary>The messages precede whatever the actor sends to itself while it handles them.</summary>
    private void Together(Action send)
    {
        var actor = (IInternalActorRef)_data;
        actor.Suspend();
        send();
        actor.Resume();
    }

    private void ExpectRole(ReplicaRole role, long epoch)
    {
        _voter.FishForMessage(m =>
            m is VoterInput.ReplicaChanged
            && _nodeStatus.Of(P0) is { } status
            && (status.Role, status.Epoch.Value) == (role, epoch)
        );
    }

    private ImmutableArray<LogEntry> ExpectEntries()
    {
        var envelope = _peer.ExpectMsg<ReplicaEnvelope>();
        Assert.Equal((P0, Self.Node), (envelope.Partition, envelope.From));
        return Assert.IsType<ReplicaMessage.Replicate>(envelope.Message).Entries;
    }

    private void ExpectNews() => Assert.Empty(ExpectEntries());

    private void Acknowledges(long through) =>
        _peer.Send(_data, new ReplicaEnvelope(P0, App2, new ReplicaMessage.Ack(new Epoch(1), Peer, through)));

    private sealed class Forwarder : ReceiveActor
    {
        public Forwarder(IActorRef target) => ReceiveAny(target.Forward);
    }
}
