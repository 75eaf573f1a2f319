using System.Collections.Concurrent;
using Akka.Actor;
using Akka.TestKit;
using Failover.Core.Voting;
using Failover.Messages;
using Failover.Node.Application;
using Failover.Node.Configuration;
using Failover.Node.Metrics;

namespace Failover.Node.Tests.Application;

/// <summary>An application whose checks a test answers one by one.</summary>
public sealed class HealthActorTests : Akka.TestKit.Xunit.TestKit
{
    private readonly BlockingCollection<TaskCompletionSource<string?>> _checks = [];
    private readonly SharedNodeStatus _nodeStatus = new(1);
    private readonly TestProbe _heartbeat;
    private readonly TestProbe _operatorEvents;

    public HealthActorTests()
        : base("akka.loglevel = ERROR")
    {
        _heartbeat = CreateTestProbe();
        _operatorEvents = CreateTestProbe();
        Sys.EventStream.Subscribe(_operatorEvents, typeof(OperatorEvent));
        _nodeStatus.Post(ApplicationActorTests.Line(ReplicaRole.Primary, epoch: 1));
    }

    [Fact]
    public void Trouble_is_on_the_board_and_told_at_once_after_so_many_failures_and_ends_after_so_many_good_checks()
    {
        Start();
        Answers("exit 1", "exit 1");
        Assert.Null(Fault);

        Answers("exit 1: 'disk on fire'");
        const string expected = "the application's health check failed 3 times: exit 1: 'disk on fire'";
        _heartbeat.ExpectMsg<VoterInput.ReplicaChanged>();
        Assert.Equal(new OperatorEvent("health", expected), _operatorEvents.ExpectMsg<OperatorEvent>());
        Assert.Equal(expected, Fault);

        Answers(null, "exit 1", null);
        Assert.Equal(expected, Fault);

        Answers((string?)null);
        _heartbeat.ExpectMsg<VoterInput.ReplicaChanged>();
        Assert.Equal("the application's health check passes again", _operatorEvents.ExpectMsg<OperatorEvent>().Message);
        Assert.Null(Fault);
    }

    [Fact]
    public void A_replicas_own_trouble_is_told_rather_than_the_applications()
    {
        Start();
        _nodeStatus.Post(_nodeStatus.Of(new PartitionId(0))! with { Fault = "no space left" });
        Answers("exit 1", "exit 1", "exit 1");
        _heartbeat.ExpectMsg<VoterInput.ReplicaChanged>();

        Assert.Equal("no space left", Fault);
    }

    [Fact]
    public void Checks_that_fail_before_the_handler_has_started_the_application_do_not_count()
    {
        Start(hasHandler: true);
        Answers("stopped", "stopped", "stopped");
        var overlapping = _checks.Take();
        Assert.Null(Fault);

        _nodeStatus.ApplicationHasStarted = true;
        overlapping.SetResult("stopped");
        Answers("first", "second", "third");

        _heartbeat.ExpectMsg<VoterInput.ReplicaChanged>();
        Assert.Equal("the application's health check failed 3 times: third", Fault);
    }

    private string? Fault => Assert.Single(_nodeStatus.Report(Instant.Zero)).Fault;

    private void Start(bool hasHandler = false)
    {
        var settings = new HealthSettings(["check"], TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(1), 3, 2);
        var (nodeStatus, heartbeat, metrics) = (
            _nodeStatus,
            _heartbeat.Ref,
            new FailoverMetrics(new MetricsRegistry())
        );
        Func<Task<string?>> check = Asked;
        Sys.ActorOf(Props.Create(() => new HealthActor(settings, check, hasHandler, nodeStatus, heartbeat, metrics)));
    }

    private Task<string?> Asked()
    {
        var check = new TaskCompletionSource<string?>();
        _checks.Add(check);
        return check.Task;
    }

    private void Answers(params string?[] failures)
    {
        foreach (var failure in failures)
            _checks.Take().SetResult(failure);
    }
}
