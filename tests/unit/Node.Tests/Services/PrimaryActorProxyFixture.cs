using Akka.Actor;
using Akka.TestKit;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Voting;
using Failover.Messages;
using Failover.Node.Membership;
using Failover.Node.Services;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Services;

/// <summary>The proxy of app1. A probe stands for the one of app2.</summary>
public abstract class PrimaryActorProxyFixture : Akka.TestKit.Xunit.TestKit
{
    private protected static readonly NodeId App1 = new("app1");
    private protected static readonly NodeId App2 = new("app2");
    private protected static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    protected PrimaryActorProxyFixture()
        : base("akka.scheduler.implementation = \"Akka.TestKit.TestScheduler, Akka.TestKit\"")
    {
        (There, Actor) = (CreateTestProbe(), CreateTestProbe());
        var directory = new PeerDirectory(Sys);
        foreach (var node in new[] { App1, App2 })
            directory.Add(
                new NodeInfo(node, new Incarnation(1), [NodeInfo.DataRole], "akka://test", "", "127.0.0.1", 1, "1")
            );
        var (there, setup) = (
            There.Ref,
            new PrimaryActorSetup(
                "billing",
                App1,
                directory,
                CreateTestProbe(),
                new(Timeout, Timeout, Timeout),
                Timeout
            )
            {
                Time = Time,
            }
        );
        // Both nodes are this system, where the name below /user is the other one's.
        Sys.ActorOf(Props.Create(() => new Forwarder(there)), ActorNames.Proxy("billing"));
        Proxy = ChildActorOf(Props.Create(() => new PrimaryActorProxy(setup)), ActorNames.Proxy("billing"));
    }

    private protected FakeTimeProvider Time { get; } = new();
    private protected IActorRef Proxy { get; }
    private protected TestProbe There { get; }
    private protected TestProbe Actor { get; }
    private protected long Epoch { get; set; }

    private protected sealed record Bill(int Number);

    private protected void Bills(params int[] numbers)
    {
        foreach (var number in numbers)
            Proxy.Tell(new Bill(number), TestActor);
    }

    private protected void ExpectBills(params int[] numbers)
    {
        foreach (var number in numbers)
            Actor.ExpectMsg(new Bill(number));
    }

    private protected ActorMessage SendToApp2()
    {
        Learned(App2, 1);
        Bills(1);
        return There.ExpectMsg<ActorMessage>();
    }

    private protected void Learned(NodeId primary, long epoch) =>
        Proxy.Tell(ProxyInputs.Learned(primary, Epoch = epoch));

    private protected void Observed(NodeId node, Verdict verdict) =>
        Proxy.Tell(new VoterEffect.Observed(node, null, new Assessment(verdict, [], null)));

    /// <returns>Ends with the run.</returns>
    private protected Task Runs(SemaphoreSlim? gate = null)
    {
        var actor = Actor.Ref;
        return Runs(Props.Create(() => new Billing(actor, gate)));
    }

    private protected Task Runs(Props props)
    {
        var run = ProxyInputs.Run(props, Epoch);
        Proxy.Tell(run);
        return run.Ended.Task.WaitAsync(RemainingOrDefault);
    }

    /// <summary>All that was told so far has been looked at.</summary>
    private protected void Settled()
    {
        var probe = CreateTestProbe();
        Proxy.Tell(new Identify(null), probe);
        probe.ExpectMsg<ActorIdentity>();
    }

    /// <summary>Shows what it gets.</summary>
    private sealed class Billing : ReceiveActor
    {
        public Billing(IActorRef seen, SemaphoreSlim? gate)
        {
            Receive<string>(_ => throw new InvalidOperationException("told to"));
            ReceiveAny(m =>
            {
                seen.Forward(m);
                gate?.Wait();
            });
        }
    }

    private protected sealed class Forwarder : ReceiveActor
    {
        public Forwarder(IActorRef target) => ReceiveAny(target.Forward);
    }
}
