using Akka.Actor;
using Akka.Cluster;
using Akka.TestKit;
using Failover.Core.Membership;
using Failover.Messages;
using Failover.Node.Configuration;
using Failover.Node.Membership;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Membership;

/// <summary>A node that meets others: a second actor system is the other node, where a test's probe answers.</summary>
public sealed class DirectoryActorTests : Akka.TestKit.Xunit.TestKit
{
    private static readonly NodeId App1 = new("app1");
    private static readonly NodeId App2 = new("app2");

    private readonly FakeTimeProvider _time = new();
    private readonly PeerDirectory _directory;
    private readonly ActorSystem _other;
    private readonly TestProbe _there;
    private readonly TestProbe _met;
    private readonly TestProbe _outgrown;

    public DirectoryActorTests()
        : base(
            """
            akka.loglevel = WARNING
            akka.actor.provider = cluster
            akka.actor.serializers.failover = "Failover.Messages.WireSerializer, Failover.Messages"
            akka.actor.serialization-bindings { "Failover.Messages.IWireMessage, Failover.Messages" = failover }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            akka.cluster.downing-provider-class = ""
            """
        )
    {
        _directory = new PeerDirectory(Sys);
        _other = ActorSystem.Create(Sys.Name, Sys.Settings.Config);
        _there = CreateTestProbe();
        _met = CreateTestProbe();
        _outgrown = CreateTestProbe();
        Sys.EventStream.Subscribe(_met, typeof(PeerAdmitted));
    }

    [Fact]
    public void A_node_knows_itself_and_says_so()
    {
        Start();

        Assert.Equal(App1, _directory.Find(App1)!.Node);
    }

    [Fact]
    public void A_seed_is_greeted_until_it_has_introduced_itself_and_no_more()
    {
        Listens();
        var actor = Start(AddressOf(_other));

        // It does not answer at first: perhaps it is not there yet. It is greeted at the start, at the admission, and again.
        Pass(actor, TimeSpan.FromMilliseconds(200));
        Assert.All(_there.ReceiveN(3).Cast<HandshakeMessage>(), greeting =>
            Assert.Equal((App1, true), (greeting.Node.Node, greeting.Handshake.AnswerWanted))
        );

        Introduces(App2, answerWanted: false);
        Assert.Equal(App2, _met.ExpectMsg<PeerAdmitted>().Node.Node);
        Assert.Equal(App2, _directory.Find(App2)!.Node);
        // Longer than it would take to greet once more. Such a greeting would arrive before this answer.
        Pass(actor, TimeSpan.FromMilliseconds(600));
        Introduces(App2, answerWanted: true);
        Assert.False(_there.ExpectMsg<HandshakeMessage>().Handshake.AnswerWanted);
    }

    [Fact]
    public void A_process_that_introduces_itself_is_told_in_return_and_met_once()
    {
        Listens();
        Start();

        Introduces(App2, answerWanted: true);
        Introduces(App2, answerWanted: true);

        Assert.All(_there.ReceiveN(2).Cast<HandshakeMessage>(), i =>
            Assert.Equal((App1, false), (i.Node.Node, i.Handshake.AnswerWanted))
        );
        Assert.Equal(App2, _met.ExpectMsg<PeerAdmitted>().Node.Node);
        _met.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void A_process_that_was_started_again_is_met_anew_and_its_former_self_no_more()
    {
        Listens();
        Start();
        Introduces(App2, answerWanted: false, incarnation: 1);
        _met.ExpectMsg<PeerAdmitted>();

        Introduces(App2, answerWanted: false, incarnation: 2);
        Assert.Equal(new Incarnation(2), _met.ExpectMsg<PeerAdmitted>().Node.Incarnation);

        Introduces(App2, answerWanted: true, incarnation: 1);
        _there.ExpectMsg<HandshakeMessage>();
        _met.ExpectNoMsg(TimeSpan.Zero);
        Assert.Equal(new Incarnation(2), _directory.Find(App2)!.Incarnation);
    }

    [Fact]
    public void A_node_that_hears_of_a_newer_incarnation_of_itself_starts_again_above_it()
    {
        Listens();
        Start();

        Introduces(App2, answerWanted: false, rejection: new(RejectionKind.Outdated, "", new Incarnation(9)));

        _outgrown.ExpectMsg(new Incarnation(9));
        _met.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void A_refusal_can_be_read_on_the_nodes_standing_and_in_the_events()
    {
        Listens();
        Start();
        var happened = CreateTestProbe();
        Sys.EventStream.Subscribe(happened, typeof(OperatorEvent));

        Introduces(App2, answerWanted: true, voters: [new("x")]);

        Assert.StartsWith(
            "app1 refuses app2 at",
            happened.ExpectMsg<OperatorEvent>().Message,
            StringComparison.Ordinal
        );
        AwaitAssert(() => Assert.Single(_directory.Standing.Refusals));
    }

    [Fact]
    public async Task A_member_of_the_cluster_is_greeted_though_no_seed_names_it()
    {
        Listens();
        Start();
        var here = Cluster.Get(Sys);

        await here.JoinAsync(here.SelfAddress);
        await Cluster.Get(_other).JoinAsync(here.SelfAddress);

        Assert.Equal(App1, _there.ExpectMsg<HandshakeMessage>().Node.Node);
    }

    protected override void AfterAll()
    {
        Shutdown(_other);
        base.AfterAll();
    }

    private static Address AddressOf(ActorSystem system) => Cluster.Get(system).SelfAddress;

    private static NodeInfo Info(NodeId node, ActorSystem system, long incarnation = 1) =>
        new(node, new Incarnation(incarnation), [], AddressOf(system).ToString(), "", "127.0.0.1", 1, "1");

    /// <summary>The other node's directory is the test's probe.</summary>
    private void Listens()
    {
        var there = _there.Ref;
        _other.ActorOf(Forwarder.To(there), ActorNames.Directory);
    }

    /// <summary>It takes part at once: nobody is there to be asked, or it has asked for as long as it does.</summary>
    private IActorRef Start(params Address[] seeds)
    {
        var setup = new DirectorySetup(
            Info(App1, Sys),
            [App1, App2],
            null,
            null,
            seeds,
            _directory,
            new MonotonicClock(_time),
            new SecretSource(new SettingsReader(ConfigurationLoader.Reference, "failover"), TimeProvider.System, _ =>
            { }),
            _ => null,
            known => _outgrown.Ref.Tell(known),
            new RememberedPeers(
                new Failover.Storage.Disk.DurableFile(Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid()}"))
            ),
            new Core.Voting.SharedNodeStatus(1)
        );
        var actor = Sys.ActorOf(Props.Create(() => new DirectoryActor(setup)), ActorNames.Directory);
        Assert.Equal(App1, _met.ExpectMsg<PeerAdmitted>().Node.Node);
        Pass(actor, TimeSpan.FromMilliseconds(300));
        Assert.True(_directory.Standing.IsAdmitted);
        return actor;
    }

    /// <summary>Advances the clock between two messages of the actor, and returns when it has done what is due.</summary>
    private void Pass(IActorRef actor, TimeSpan time)
    {
        AwaitIdle();
        _time.Advance(time);
        actor.Tell(AdmissionInput.DeadlineReached.Instance);
        AwaitIdle();

        void AwaitIdle()
        {
            actor.Tell(new Identify(null), TestActor);
            ExpectMsg<ActorIdentity>();
        }
    }

    /// <summary>The other node speaks, in its own name.</summary>
    private void Introduces(
        NodeId node,
        bool answerWanted,
        long incarnation = 1,
        ImmutableArray<NodeId>? voters = null,
        Rejection? rejection = null
    )
    {
        var info = Info(node, _other, incarnation);
        var peer = new PeerIdentity(node, info.Incarnation, info.Address)
        {
            SupportedLevels = ProtocolLevelRange.Own,
            IsAdmitted = true,
            Voters = voters ?? [App1, App2],
        };
        _other
            .ActorSelection($"{AddressOf(Sys)}/user/{ActorNames.Directory}")
            .Tell(new HandshakeMessage(info, new Handshake(peer, answerWanted) { Rejection = rejection }));
    }
}
