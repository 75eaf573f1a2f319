using Akka.Actor;
using Akka.Event;
using Failover.Messages;

namespace Failover.Testing;

/// <summary>Copies a node's events to the journal.</summary>
internal sealed class JournalSubscriber : ReceiveActor
{
    public JournalSubscriber(NodeId node, Journal journal) => ReceiveAny(message => journal.Add(node, message));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(StateLearned));
        Context.System.EventStream.Subscribe(Self, typeof(OperatorEvent));
        Context.System.EventStream.Subscribe(Self, typeof(LogEvent));
        Context.ActorSelection($"/user/{ActorNames.Voter}").Tell(ReadFormation.Instance);
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);
}
