using Akka.Actor;
using Failover.Core.Consensus;
using Failover.Node.Metrics;
using Failover.Node.Routing;

namespace Failover.Node.Status;

/// <summary>The subscribers to this node's events. Any thread may subscribe; the observer actor notifies them.</summary>
internal sealed class NodeObserver(NodeId self, TimeProvider time)
{
    private ImmutableList<Action<NodeEvent>> _subscribers = [];

    public NodeId Self => self;

    public IDisposable Subscribe(Action<NodeEvent> subscriber)
    {
        ImmutableInterlocked.Update(ref _subscribers, list => list.Add(subscriber));
        return new Subscription(this, subscriber);
    }

    public void Notify(string kind, string message)
    {
        var happened = new NodeEvent(kind, time.GetUtcNow(), self, message);
        foreach (var subscriber in _subscribers)
            subscriber(happened);
    }

    private sealed class Subscription(NodeObserver observer, Action<NodeEvent> subscriber) : IDisposable
    {
        public void Dispose() =>
            ImmutableInterlocked.Update(ref observer._subscribers, list => list.Remove(subscriber));
    }
}

/// <summary>Publishes the node's events, and updates its cached formation state.</summary>
internal sealed class ObserverActor : ReceiveActor
{
    private const int MaxViewsListed = 4;

    private readonly NodeObserver _observer;
    private readonly FormationStateCache _stateCache;
    private readonly FailoverMetrics _metrics;
    private FormationState? _reported;

    public ObserverActor(NodeObserver observer, FormationStateCache stateCache, FailoverMetrics metrics)
    {
        _metrics = metrics;
        _observer = observer;
        _stateCache = stateCache;
        Receive<OperatorEvent>(m => _observer.Notify(m.Kind, m.Message));
        Receive<StateLearned>(m => OnState(m.State));
    }

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(OperatorEvent));
        Context.System.EventStream.Subscribe(Self, typeof(StateLearned));
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void OnState(FormationState state)
    {
        var before = _reported;
        _reported = state;
        _stateCache.Learn(state);
        if (before is not null)
            Count(before, state);
        var changed = state
            .Views.Where(v => !v.Value.Equals(before?.ViewOf(v.Key)))
            .GroupBy(v =>
                $"primary {v.Value.Primary.Node}, in sync [{string.Join(", ", v.Value.InSync.Select(r => r.Node))}]"
            );
        foreach (var same in changed)
        {
            if (same.Count() > MaxViewsListed)
                _observer.Notify("view", $"{HealthMessages.Partitions(same.Select(v => v.Key))}: {same.Key}");
            else
                foreach (var (partition, view) in same)
                    _observer.Notify("view", $"partition {partition}: epoch {view.Epoch}, {same.Key}");
        }
    }

    /// <summary>Counts the promotions since the previous state, and records each one's recovery time once it is measured.</summary>
    private void Count(FormationState before, FormationState after)
    {
        foreach (var entry in after.History)
        {
            var kind = entry.Kind switch
            {
                DecisionKind.Failover => "failover",
                DecisionKind.Switchover => "switchover",
                DecisionKind.Forced or DecisionKind.ForcedInSync => "forced",
                _ => null,
            };
            if (kind is null)
                continue;
            var known = before.History.FirstOrDefault(e => e.Version == entry.Version);
            var promotions =
                known is not null ? entry.Others - known.Others
                : entry.Version > before.Version ? 1 + entry.Others
                : 0;
            for (var i = 0; i < promotions; i++)
                _metrics.Failover(kind);
            if (known?.Phases is not null || entry.Phases is not { } phases)
                continue;
            _metrics.Recovered(TimeSpan.FromMilliseconds(phases.Total), isPlanned: kind == "switchover");
            // Every node sees the promotion; one span is enough.
            if (entry.To == _observer.Self)
                NodeTraces.Promotion(kind, entry, phases);
        }
    }
}
