using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Failover.Core;
using Failover.Core.Consensus;
using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Messages;

namespace Failover.Client.Interactive;

/// <summary>
/// The console's cluster client. It sends one <see cref="Request"/> at a time to any node's gateway, returns the
/// <see cref="RequestOutcome"/> to the sender, and subscribes to changes of the formation state.
/// </summary>
internal sealed class ConsoleActor : ReceiveActor, IWithTimers
{
    private const string Gateway = "/user/" + ActorNames.Gateway;

    /// <summary>The interval for retrying a request that was lost with a node, and for renewing the subscription.</summary>
    private static readonly TimeSpan AgainAfter = TimeSpan.FromSeconds(1);

    private readonly IActorRef _cluster;
    private readonly string _token;
    private StoredMap _map = StoredMap.Empty;
    private Request? _request;
    private bool _awaitsConnection;
    private IActorRef _replyTo = ActorRefs.Nobody;

    public ConsoleActor(IEnumerable<string> nodes, Action<FormationState> learned, string token)
    {
        _token = token;
        var contacts = nodes.Select(node => ActorPath.Parse($"{node}/system/receptionist"));
        _cluster = Context.ActorOf(
            ClusterClient.Props(ClusterClientSettings.Create(Context.System).WithInitialContacts([.. contacts]))
        );
        Receive<Request>(OnRequest);
        Receive<Response>(m =>
        {
            Finish(m.Id, m.Outcome);
            OnConnected();
        });
        Receive<MapPart>(OnMapPart);
        Receive<RegisterEnvelope>(m =>
        {
            learned(((RegisterMessage.Committed)m.Message).State);
            OnConnected();
        });
        Receive<Abandon>(m => _request = _request?.Id == m.Id ? null : _request);
        Receive<Again>(_ => OnAgain());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private RegisterEnvelope StateRequest =>
        new(new("console"), RegisterMessage.StateRequest.Instance) { Token = _token };

    protected override void PreStart() =>
        Timers.StartPeriodicTimer(nameof(Again), new Again(), TimeSpan.Zero, AgainAfter);

    private void OnRequest(Request request)
    {
        (_request, _replyTo) = (request with { Token = _token }, Sender);
        _map = StoredMap.Empty;
        // A switchover is never retried, so it must not be dropped while the client looks for another node.
        _awaitsConnection = request is Request.Switchover;
        Send(_awaitsConnection ? StateRequest : _request);
    }

    private void OnConnected()
    {
        if (_awaitsConnection && _request is not null)
            Send(_request);
        _awaitsConnection = false;
    }

    private void OnAgain()
    {
        Send(StateRequest);
        // A second switchover would switch back. A retried write is marked as being of unknown age.
        if (_request is Request.Write { Session: { } session } write)
            _request = write with { Session = session with { Since = Position.Zero } };
        if (_request is not null and not Request.Switchover && _map.Count == 0)
            Send(_request);
    }

    private void OnMapPart(MapPart part)
    {
        if (part.Id != _request?.Id)
            return;
        _map = _map.With(part.Entries);
        if (part.Final)
            Finish(part.Id, new RequestOutcome.ReadMany(_map));
    }

    private void Finish(long id, RequestOutcome outcome)
    {
        if (id != _request?.Id)
            return;
        _replyTo.Tell(outcome);
        _request = null;
    }

    private void Send(IWireMessage message) =>
        _cluster.Tell(new ClusterClient.Send(Gateway, message, localAffinity: true));

    /// <summary>The caller has given up. Retrying a write afterwards could overwrite newer data.</summary>
    public sealed record Abandon(long Id);

    private sealed record Again;
}
