using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Event;
using Failover.Core.Consensus;
using Failover.Core.Replication;
using Failover.Node.Routing;

namespace Failover.Node.Gateway;

/// <summary>Serves clients outside the cluster, which connect to any node through Akka's <see cref="ClusterClient"/>.</summary>
/// <remarks>The partition in a request is ignored: the service finds it.</remarks>
internal sealed class GatewayActor : ReceiveActor
{
    private const string TokenRequired = "the formation requires a valid token; set FAILOVER_TOKEN";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly INodeService _service;
    private readonly Func<Command, Command> _withinLimits;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Func<string, Credential?> _authenticate;
    private readonly Dictionary<IActorRef, Credential> _watching = [];
    private FormationState? _state;

    public GatewayActor(INodeService service, Func<Command, Command> withinLimits, AccessTokens? tokens)
    {
        (_service, _withinLimits) = (service, withinLimits);
        _authenticate = tokens is { AreRequired: true } ? tokens.Find : _ => Credential.Anonymous;
        Receive<Request>(m => Admit(m).PipeTo(Self, Sender, outcome => new Response(m.Id, outcome), e => Failed(m, e)));
        Receive<Response>(OnAnswer);
        // Clients belong to no formation, and sign nothing.
        Receive<UnauthenticatedMessage>(m => Self.Forward(m.Message));
        Receive<RegisterEnvelope>(m => OnStateRequest(m.Token), m => m.Message is RegisterMessage.StateRequest);
        Receive<StateLearned>(m => OnState(m.State));
        Receive<FormationRead>(m => OnState(m.State));
        Receive<Terminated>(m => _watching.Remove(m.ActorRef));
    }

    /// <param name="withinLimits">Returns the command, or throws if it exceeds a size limit.</param>
    public static Props Props(INodeService service, Func<Command, Command> withinLimits, AccessTokens? tokens = null) =>
        Akka.Actor.Props.Create(() => new GatewayActor(service, withinLimits, tokens));

    protected override void PreStart()
    {
        ClusterClientReceptionist.Get(Context.System).RegisterService(Self);
        Context.System.EventStream.Subscribe(Self, typeof(StateLearned));
        Context.ActorSelection($"/user/{ActorNames.Voter}").Tell(ReadFormation.Instance);
    }

    /// <summary>Sends the client the current state, and every change for as long as it periodically repeats the request.</summary>
    private void OnStateRequest(string token)
    {
        if (_authenticate(token) is not { } credential)
        {
            // Shows the console that it is connected. Its request IDs start at 1, so this ends none of its requests.
            Sender.Tell(new Response(0, new RequestOutcome.Refused(RefusalKind.Conflict, TokenRequired)));
            return;
        }

        // The sender is the receptionist's proxy for the client, which stops when the client has been idle for a while.
        if (_watching.TryAdd(Sender, credential))
            Context.Watch(Sender);
        if (_state is not null)
            Sender.Tell(Update(_state));
    }

    private void OnState(FormationState? state)
    {
        if (state is null || state.Version <= _state?.Version)
            return;
        _state = state;
        foreach (var (client, _) in _watching.Where(watcher => !watcher.Value.Revoked.IsCancellationRequested))
            client.Tell(Update(state));
    }

    private RegisterEnvelope Update(FormationState state) => new(_service.Self, new RegisterMessage.Committed(state));

    private void OnAnswer(Response answer)
    {
        if (answer.Outcome is not RequestOutcome.ReadMany map)
        {
            Sender.Tell(answer);
            return;
        }

        // One entry per message, because each may reach the message size limit.
        foreach (var entry in map.Entries)
            Sender.Tell(new MapPart(answer.Id, [entry], Final: false));
        Sender.Tell(new MapPart(answer.Id, [], Final: true));
    }

    private Task<RequestOutcome> Admit(Request request)
    {
        var needed = request switch
        {
            Request.Read or Request.Peek or Request.ReadMap or Request.CopyMap => AccessRole.Read,
            Request.Write write when !ReservedKeys.NeedsAdmin(write.Command) => AccessRole.Write,
            _ => AccessRole.Admin,
        };
        var credential = _authenticate(request.Token);
        if (credential?.Role >= needed)
        {
            var caller = $"{(credential.Name is "" ? "a client" : credential.Name)} at the console";
            if (request is Request.Switchover)
                _log.Info("{0} requested a switchover", caller);
            return Outcome(request, caller);
        }

        var reason = credential?.Lacks(needed) ?? TokenRequired;
        return Task.FromResult<RequestOutcome>(new RequestOutcome.Refused(RefusalKind.Conflict, reason));
    }

    private async Task<RequestOutcome> Outcome(Request request, string caller) =>
        request switch
        {
            // These would bypass the role that each Redis command requires.
            Request.Write { Command: Command.Execute or Command.Effects or Command.ListKeys or Command.Import } =>
                new RequestOutcome.Refused(RefusalKind.Conflict, "only nodes send this command"),
            Request.Write m => Outcome(
                await _service
                    .Write(_withinLimits(m.Command), Stamp(m.Session), Timeout, default)
                    .ConfigureAwait(false),
                done => new RequestOutcome.Written(done!.Result, done.Epoch)
            ),
            Request.Read m => Outcome(
                await _service.Read(m.Key, stale: false, Timeout, default).ConfigureAwait(false),
                value => new RequestOutcome.ReadOne(value)
            ),
            Request.Peek m => Outcome(
                await _service.Read(m.Key, stale: true, Timeout, default).ConfigureAwait(false),
                value => new RequestOutcome.ReadOne(value)
            ),
            Request.ReadMap => await ReadAll("primary").ConfigureAwait(false),
            Request.CopyMap m => await ReadAll(m.Replica ?? _service.Self.Value).ConfigureAwait(false),
            Request.Switchover m => Outcome(
                await _service
                    .Admin.Operate(new Operation.Switchover(null, m.To) { By = caller }, Timeout, default)
                    .ConfigureAwait(false),
                done => new RequestOutcome.SwitchedOver(done!.Epoch, done.Primary!.Value)
            ),
            _ => throw new ArgumentException($"Unhandled request: {request}", nameof(request)),
        };

    private async Task<RequestOutcome> ReadAll(string replica) =>
        Outcome(
            await _service.ReadAll(replica, Timeout, default).ConfigureAwait(false),
            map => new RequestOutcome.ReadMany(map!)
        );

    private static RequestOutcome Outcome<T>(ServiceResult<T> answer, Func<T?, RequestOutcome> done) =>
        answer.Refusal is { } refusal
            ? new RequestOutcome.Refused(RefusalKind.Conflict, refusal.Detail)
            : done(answer.Value);

    /// <summary>A retry gets an empty position list, which means that the first attempt may be of any age.</summary>
    private static ClientStamp? Stamp(SessionStamp? session) =>
        session is null ? null : new(session.Client.ToString(), session.Request, session.Since is null ? null : []);

    private static Response Failed(Request request, Exception why) =>
        new(request.Id, new RequestOutcome.Refused(RefusalKind.Conflict, why.Message));
}
