using System.Collections.Concurrent;
using Akka.Actor;
using Akka.TestKit;
using Failover.Core.Application;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Voting;
using Failover.Messages;
using Failover.Node.Application;
using Failover.Node.Heartbeats;
using Failover.Node.Membership;
using Failover.Node.Metrics;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Application;

/// <summary>A node, app1, whose application's handler a test ends run by run; another one, app2, that a probe plays.</summary>
public sealed class ApplicationActorTests : Akka.TestKit.Xunit.TestKit
{
    private static readonly NodeId App1 = new("app1");
    private static readonly NodeId App2 = new("app2");
    private static readonly PartitionId Zero = new(0);
    private static readonly TimeSpan Lease = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Settle = TimeSpan.FromMilliseconds(55);
    private static readonly TimeSpan Repeat = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    private readonly BlockingCollection<Run> _runs = [];
    private readonly FakeTimeProvider _time = new();
    private readonly MonotonicClock _clock;
    private readonly SharedNodeStatus _nodeStatus = new(1);
    private readonly FormationStateCache _stateCache = new();
    private readonly PeerStatusTable _peerStatuses = new();
    private readonly TestProbe _heartbeat;
    private readonly TestProbe _other;
    private readonly IActorRef _actor;

    public ApplicationActorTests()
        : base("akka.loglevel = ERROR")
    {
        _clock = new MonotonicClock(_time);
        _heartbeat = CreateTestProbe();
        _other = CreateTestProbe();
        var directory = new PeerDirectory(Sys);
        foreach (var node in new[] { App1, App2 })
            directory.Add(Info(node));
        // The other node's actor is found below its address: here it is this very system.
        var other = _other.Ref;
        Sys.ActorOf(Props.Create(() => new Forwarder(other)), ActorNames.Application);
        var setup = new ApplicationSetup(
            App1,
            new RoleReconcilerOptions(Timeout, Settle, Repeat),
            new ApplicationHealth(2, 2, "the application's handler"),
            Lease,
            Started,
            _clock,
            _nodeStatus,
            _stateCache,
            _peerStatuses,
            directory,
            _heartbeat.Ref,
            new FailoverMetrics(new MetricsRegistry())
        );
        _actor = Sys.ActorOf(Props.Create(() => new ApplicationActor(setup)));
    }

    [Fact]
    public void An_application_leads_where_the_primary_serves_once_the_others_have_stepped_aside()
    {
        var first = Take();
        Assert.Equal(new DesiredRole(ApplicationRole.Standby, Epoch.None, null), first.Desired);
        first.Ended.SetResult(null);

        Leads(epoch: 2);
        Assert.Equal(new Demote(App1, new Epoch(2)), _other.FishForMessage<Demote>(_ => true));
        Assert.Empty(_runs);
        _actor.Tell(new Demoted(App2, new Epoch(2)));

        var second = Take();
        Assert.Equal(new DesiredRole(ApplicationRole.Primary, new Epoch(2), App1), second.Desired);
        Assert.Equal(("changing", false), (_nodeStatus.Application, _nodeStatus.ApplicationHasStarted));
        second.Ended.SetResult(null);
        AwaitAssert(() =>
            Assert.Equal(("primary", true), (_nodeStatus.Application, _nodeStatus.ApplicationHasStarted))
        );
    }

    [Fact]
    public void A_lease_that_is_lost_for_its_whole_length_takes_the_application_down_and_a_shorter_lapse_does_not()
    {
        BecomesPrimary();

        _nodeStatus.LeaseOf(Zero).Publish(new(new Epoch(2), null));
        _time.Advance(Lease);
        Look();
        Assert.Empty(_runs);

        _time.Advance(Lease);
        Look();
        Assert.Equal(ApplicationRole.Standby, Take().Desired.Role);
    }

    [Fact]
    public void The_other_node_is_told_when_this_ones_application_is_standby_and_not_before()
    {
        BecomesPrimary();
        _actor.Tell(new Demote(App2, new Epoch(3)));
        Follows(epoch: 3);

        var run = Take();
        Assert.Equal(new DesiredRole(ApplicationRole.Standby, new Epoch(3), App2), run.Desired);
        _other.ExpectNoMsg(TimeSpan.Zero);
        run.Ended.SetResult(null);

        Assert.Equal(new Demoted(App1, new Epoch(3)), _other.FishForMessage<Demoted>(_ => true));
    }

    [Fact]
    public void A_standby_that_is_promoted_is_left_alone_until_it_leads()
    {
        Take().Ended.SetResult(null);
        Follows(epoch: 2);
        Take().Ended.SetResult(null);
        _peerStatuses.Publish(PeerStatus(Verdict.Dead));

        Learn(App1, epoch: 3);
        Look();
        Leads(epoch: 3);
        _other.FishForMessage<Demote>(_ => true);
        Look(Settle);

        Assert.Equal(new DesiredRole(ApplicationRole.Primary, new Epoch(3), App1), Take().Desired);
    }

    [Fact]
    public void A_run_that_makes_a_primary_is_ended_when_the_role_is_lost()
    {
        Take().Ended.SetResult(null);
        _peerStatuses.Publish(PeerStatus(Verdict.Dead));
        Leads(epoch: 2);
        _other.FishForMessage<Demote>(_ => true);
        Look(Settle);
        var run = Take();

        Follows(epoch: 3);

        AwaitAssert(() => Assert.True(run.Abort.IsCancellationRequested));
        run.Ended.SetResult("killed by signal 9");
        Assert.Equal(ApplicationRole.Standby, Take().Desired.Role);
    }

    [Fact]
    public async Task At_a_site_that_takes_over_it_leads_only_when_the_other_sites_application_must_have_ended()
    {
        Take().Ended.SetResult(null);
        _peerStatuses.Publish(PeerStatus(Verdict.Dead));
        Learn(App1, epoch: 2, activeSite: "b");
        Leads(epoch: 2);
        var run = Take();
        Assert.Equal(new DesiredRole(ApplicationRole.Standby, new Epoch(2), null), run.Desired);
        run.Ended.SetResult(null);

        Learn(App1, epoch: 3, activeSite: "a");
        _nodeStatus.LeaseOf(Zero).Publish(new(new Epoch(3), _clock.Now + (Timeout * 2)));
        Post(ReplicaRole.Primary, epoch: 3);
        Look();
        await _actor.Ask<ActorIdentity>(new Identify(null), MaxWait);
        _other.ExpectNoMsg(TimeSpan.Zero);

        Look(Timeout + Lease);
        _other.FishForMessage<Demote>(_ => true);
        Look(Settle);
        Assert.Equal(new DesiredRole(ApplicationRole.Primary, new Epoch(3), App1), Take().Desired);
    }

    [Fact]
    public void A_node_whose_application_cannot_be_put_into_its_role_is_unhealthy()
    {
        Take().Ended.SetResult("exit 1: 'no such database'");
        TakeRepeated().Ended.SetResult("exit 1: 'no such database'");

        _heartbeat.ExpectMsg<VoterInput.ReplicaChanged>();
        Assert.Equal("the application's handler failed 2 times: exit 1: 'no such database'", _nodeStatus.Fault);

        TakeRepeated().Ended.SetResult(null);
        TakeRepeated().Ended.SetResult(null);
        _heartbeat.ExpectMsg<VoterInput.ReplicaChanged>();
        Assert.Null(_nodeStatus.Fault);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_stopping_node_retries_a_failed_demotion_only_if_its_application_may_be_primary(bool isPrimary)
    {
        BecomesPrimary();
        if (!isPrimary)
        {
            Follows(epoch: 3);
            Take().Ended.SetResult(null);
            TakeRepeated().Ended.SetResult("exit 1");
            AwaitAssert(() => Assert.Equal("changing", _nodeStatus.Application));
        }

        _actor.Tell(ApplicationActor.TakeDown.Instance);
        TakeRepeated().Ended.SetResult("exit 1");
        var retry = TakeRepeated();

        Assert.Equal(isPrimary, ReceiveWhile<object>(TimeSpan.FromMilliseconds(50), m => m).Count == 0);
        retry.Ended.SetResult(null);
        ExpectMsg<ApplicationActor.IsDown>();
    }

    private sealed record Run(DesiredRole Desired, TaskCompletionSource<string?> Ended, CancellationToken Abort);

    private sealed class Forwarder : ReceiveActor
    {
        public Forwarder(IActorRef to) => ReceiveAny(to.Forward);
    }

    private Task<string?> Started(DesiredRole desired, CancellationToken abort)
    {
        var run = new Run(desired, new(), abort);
        _runs.Add(run, CancellationToken.None);
        return run.Ended.Task;
    }

    private Run Take() => _runs.TryTake(out var run, MaxWait) ? run : throw new TimeoutException("no run was started");

    /// <summary>Time passes until the handler is called again.</summary>
    private Run TakeRepeated()
    {
        Run? run = null;
        AwaitCondition(
            () =>
            {
                Look(Repeat);
                return _runs.TryTake(out run, TimeSpan.FromMilliseconds(10));
            },
            MaxWait,
            interval: TimeSpan.FromMilliseconds(10)
        );
        return run!;
    }

    private void BecomesPrimary()
    {
        Take().Ended.SetResult(null);
        _peerStatuses.Publish(PeerStatus(Verdict.Dead));
        Leads(epoch: 2);
        _other.FishForMessage<Demote>(_ => true);
        Look(Settle);
        Take().Ended.SetResult(null);
        AwaitAssert(() => Assert.Equal("primary", _nodeStatus.Application));
    }

    private void Leads(long epoch)
    {
        _nodeStatus.LeaseOf(Zero).Publish(new(new Epoch(epoch), _clock.Now + TimeSpan.FromMilliseconds(91)));
        Post(ReplicaRole.Primary, epoch);
        Look();
    }

    private void Follows(long epoch)
    {
        Learn(App2, epoch);
        Post(ReplicaRole.Standby, epoch);
        Look();
    }

    private void Learn(NodeId primary, long epoch, string? activeSite = null) =>
        _stateCache.Learn(
            new FormationState(
                new FormationId(Guid.Empty),
                epoch,
                [App1, App2],
                ImmutableSortedDictionary<PartitionId, View>.Empty.Add(
                    Zero,
                    new View(new Epoch(epoch), new ReplicaId(primary, new DataId(Guid.Empty)), [])
                ),
                Paused: false,
                [],
                []
            )
            {
                Site = activeSite is null ? null : new("a", epoch, activeSite, new FormationId(Guid.Empty)),
            }
        );

    private void Look(TimeSpan later = default)
    {
        _time.Advance(later);
        _actor.Tell(ApplicationActor.Look.Instance);
    }

    private void Post(ReplicaRole role, long epoch) => _nodeStatus.Post(Line(role, epoch));

    /// <summary>What app1's replica says of itself.</summary>
    internal static ReplicaStatus Line(ReplicaRole role, long epoch) =>
        new(
            Zero,
            new ReplicaId(App1, new DataId(Guid.Empty)),
            role,
            new Epoch(epoch),
            Position.Zero,
            0,
            Released: false,
            Fault: null,
            Instant.Zero
        );

    private static Dictionary<NodeId, PeerStatus> PeerStatus(Verdict verdict) =>
        new() { [App2] = new PeerStatus(null, null, 0, HeartbeatLinkState.Unknown, verdict) };

    private NodeInfo Info(NodeId node) =>
        new(
            node,
            new Incarnation(1),
            [NodeInfo.DataRole],
            ((ExtendedActorSystem)Sys).Provider.DefaultAddress.ToString(),
            "",
            "127.0.0.1",
            0,
            "0"
        );
}
