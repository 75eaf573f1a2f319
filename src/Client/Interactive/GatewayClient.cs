using System.Diagnostics;
using System.Text.Json;
using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;
using Failover.Client.Api;
using Failover.Core;
using Failover.Core.Consensus;
using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Messages;

namespace Failover.Client.Interactive;

/// <summary>Accesses the map by actor messages, from a separate actor system that is not a cluster member.</summary>
internal sealed class GatewayClient : IMapClient, IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private static readonly Config Configuration = ConfigurationFactory
        .ParseString(
            """
            akka {
              loglevel = OFF
              stdout-loglevel = OFF
              log-dead-letters = off
              actor {
                provider = remote
                serializers.failover = "Failover.Messages.WireSerializer, Failover.Messages"
                serialization-bindings { "Failover.Messages.IWireMessage, Failover.Messages" = failover }
              }
              remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0, maximum-frame-size = 16 MiB }
              # How soon another node is taken when the one that we talk to is gone.
              cluster.client { heartbeat-interval = 300 ms, acceptable-heartbeat-pause = 1 s, establishing-get-contacts-interval = 300 ms }
              # A buffered write would be delivered when a node returns, long after its command has failed.
              cluster.client.buffer-size = 0
            }
            """
        )
        .WithFallback(ClusterClientReceptionist.DefaultConfig())
        // Registers the serializer of a request's wrapper. Otherwise both are sent as JSON, which cannot carry bytes.
        .WithFallback(DistributedPubSub.DefaultConfig());

    private readonly string _id = Guid.NewGuid().ToString("N");
    private readonly ActorSystem _system = ActorSystem.Create("console", Configuration);
    private readonly IActorRef _actor;
    private long _requests;

    /// <param name="nodes">The addresses of the cluster's members.</param>
    /// <param name="learned">Called with every new state of the formation.</param>
    public GatewayClient(IReadOnlyList<string> nodes, Action<FormationState> learned, string token = "") =>
        _actor = _system.ActorOf(Props.Create(() => new ConsoleActor(nodes, learned, token)));

    public async Task<WrittenDocument> PutAsync(
        string key,
        string json,
        long? ifVersion,
        long? ttl,
        CancellationToken cancel
    )
    {
        var put = new Command.Put(key, json, ifVersion, TimeSpan.FromSeconds(ttl ?? 0));
        var written = await WriteAsync(put, cancel);
        return written.Result switch
        {
            CommandResult.Stored stored => new(stored.Version, written.Epoch.Value),
            CommandResult.VersionMismatch found => throw new CommandException(
                $"'{key}' has version {found.Actual}, not {ifVersion}"
            ),
            _ => throw new UnreachableException($"unexpected response to a put: {written}"),
        };
    }

    public async Task<WrittenDocument> UpdateAsync(
        IReadOnlyDictionary<string, string> entries,
        CancellationToken cancel
    )
    {
        var values = entries.Select(entry =>
            KeyValuePair.Create<Bytes, Bytes>(entry.Key, ValueText.Quote(entry.Value))
        );
        var written = await WriteAsync(new Command.Update([.. values]), cancel);
        var updated = (CommandResult.Updated)written.Result;
        return new(updated.Version, written.Epoch.Value, updated.Count);
    }

    public async Task<JsonElement?> GetAsync(string key, bool stale, CancellationToken cancel)
    {
        var id = ++_requests;
        Request request = stale ? new Request.Peek(id, default, key) : new Request.Read(id, default, key);
        if (await AskAsync<RequestOutcome.ReadOne>(request, cancel) is not { Value: { } found })
            return null;
        var ttl = found.Ttl == TimeSpan.Zero ? "" : FormattableString.Invariant($",\"ttl\":{found.Ttl.TotalSeconds}");
        return Parse(
            $$"""{"key":{{ValueText.Quote(key)}},"value":{{found.Json}},"version":{{found.Version}}{{ttl}}}"""
        );
    }

    public async Task<bool> DeleteAsync(string key, CancellationToken cancel) =>
        (await WriteAsync(new Command.Delete(key), cancel)).Result is CommandResult.Deleted;

    public async Task<JsonElement> StateAsync(string replica, CancellationToken cancel)
    {
        var id = ++_requests;
        Request request =
            replica == "primary"
                ? new Request.ReadMap(id, default)
                : new Request.CopyMap(id, default) { Replica = replica };
        var map = await AskAsync<RequestOutcome.ReadMany>(request, cancel);
        var entries = map.Entries.OrderBy(e => e.Key);
        return Parse(
            $$"""{{{string.Join(',', entries.Select(e => $"{ValueText.Quote(e.Key.ToString())}:{e.Value.Json}"))}}}"""
        );
    }

    public async Task<string> SwitchoverAsync(string? to, CancellationToken cancel)
    {
        NodeId? node = to is null ? null : new NodeId(to);
        var request = new Request.Switchover(++_requests, default, node, "an operator asked for it");
        var done = await AskAsync<RequestOutcome.SwitchedOver>(request, cancel);
        return $"{done.Primary} is primary in epoch {done.Epoch}";
    }

    public async ValueTask DisposeAsync() => await _system.Terminate();

    private Task<RequestOutcome.Written> WriteAsync(Command command, CancellationToken cancel)
    {
        var id = ++_requests;
        var request = new Request.Write(id, default, command, new SessionStamp(_id, id, CompletedBelow: 0));
        return AskAsync<RequestOutcome.Written>(request, cancel);
    }

    private async Task<T> AskAsync<T>(Request request, CancellationToken cancel)
        where T : RequestOutcome
    {
        try
        {
            return await _actor.Ask<RequestOutcome>(request, Timeout, cancel) switch
            {
                T wanted => wanted,
                RequestOutcome.Refused refused => throw new CommandException(refused.Reason),
                var other => throw new UnreachableException($"unexpected response to {request}: {other}"),
            };
        }
        catch (AskTimeoutException)
        {
            throw new CommandException($"no response within {Timeout.TotalSeconds} s");
        }
        finally
        {
            _actor.Tell(new ConsoleActor.Abandon(request.Id));
        }
    }

    private static JsonElement Parse(string json) =>
        JsonSerializer.Deserialize(json, DocumentsContext.Default.JsonElement);
}
