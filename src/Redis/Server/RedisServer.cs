using Failover.Redis.Commands;
using Failover.Redis.Execution;
using Failover.Redis.Routing;
using Failover.Redis.Statistics;
using Failover.Transport.Clients;
using Failover.Transport.Loop;

namespace Failover.Redis.Server;

/// <param name="Node">The node's name.</param>
/// <param name="Version">The product's version.</param>
internal sealed record RedisOptions(RedisLimits Limits, string Node, string Version, int Port, bool IsDurable)
{
    /// <summary>Finds the owner of a password. Null if none is required.</summary>
    public Func<string, Credential?>? Authenticate { get; init; }

    /// <summary>That of a client that has not sent <c>AUTH</c>.</summary>
    public Credential? InitialCredential => Authenticate is null ? Credential.Anonymous : null;

    /// <summary>Sees each command that this node executes itself, and may reply to it.</summary>
    public Func<string, byte[][], Reply?>? Extension { get; init; }
}

/// <summary>The state that a node's Redis connections share, and the commands that the node executes itself.</summary>
internal sealed class RedisServer
{
    private readonly ConnectionCommands _connection;
    private readonly KeyspaceCommands _keyspace;
    private readonly ClientCommands _clients;
    private readonly AdminCommands _admin;
    private readonly TimeProvider _time;
    private long _lastClientId;

    public RedisServer(RedisOptions options, IFormation formation, PubSub pubSub, ActorLoop loop, TimeProvider time)
    {
        (Options, Formation, PubSub, Loop, _time) = (options, formation, pubSub, loop, time);
        Clients = new ClientRegistry(options.Limits);
        Statistics = new CommandStatistics(CommandTable.All.Concat(ClusterCommands.All), time);
        Router = new UnitRouter(formation, options.Limits, pubSub, time);
        Scripts = new ScriptCommands(formation, Router, options.Limits, pubSub);
        Isolation = new Isolation(Clients, Scripts, options.Node, formation.IsCluster);
        _keyspace = new KeyspaceCommands(formation, Router, options.Limits, OnFlushed);
        Blocking = new BlockingCommands(formation, Router, time);
        Cluster = formation.IsCluster ? new ClusterCommands(formation, Isolation) : null;
        _clients = new ClientCommands(Clients, loop);
        _admin = new AdminCommands(formation, Router, options, () => loop.Post(Statistics.Reset));
        _connection = new ConnectionCommands(
            formation,
            options,
            new ServerInfo(options, formation, Clients, Blocking, Isolation, Statistics)
        );
    }

    /// <summary>Raised on any thread, for a flush by one of this node's clients.</summary>
    public event Action<DatabaseSet, RedisClient>? Flushed;

    public RedisOptions Options { get; }
    public CommandStatistics Statistics { get; }
    public IFormation Formation { get; }
    public PubSub PubSub { get; }
    public ActorLoop Loop { get; }
    public ClientRegistry Clients { get; }
    public Isolation Isolation { get; }
    public UnitRouter Router { get; }
    public ScriptCommands Scripts { get; }
    public BlockingCommands Blocking { get; }

    /// <summary>Null outside cluster mode.</summary>
    public ClusterCommands? Cluster { get; }

    /// <summary>For use within one call on the event loop.</summary>
    public PackedBuffer Scratch { get; } = new();

    public ReadCombiner Reads =>
        field ??= new((partition, request, done) => Formation.Submit(partition, request, done), Loop.Batch);

    public long NextClientId() => Interlocked.Increment(ref _lastClientId);

    /// <summary>Performs the part of a committed unit that is left to its client's node.</summary>
    public void Complete(in CommandUnitReply reply, RedisClient client)
    {
        PubSub.Publish(reply.Published);
        if (reply.Flushed is { } databases)
            OnFlushed(databases, client);
    }

    /// <summary>Call it on the thread pool, with a request of valid arity.</summary>
    public async Task<Reply> Run(byte[][] request, RedisClient client)
    {
        var (name, args) = (ArgumentParser.ToWord(request[0]), request[1..]);
        if (name == "RESET")
            PubSub.Leave(client);
        try
        {
            return Options.Extension?.Invoke(name, args)
                ?? (Cluster is null ? null : await Cluster.Run(name, args, client))
                ?? name switch
                {
                    "WATCH" => await Watch(ArgumentParser.Wrap(args), client),
                    "UNWATCH" => Reply.Ok,
                    "TIME" => ServerCommands.Time((_time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks),
                    "SCRIPT" => await Scripts.Run(ArgumentParser.Wrap(args)),
                    "PUBSUB" => await PubSub.Describe(args),
                    "PUBLISH" => Reply.Integer(PubSub.Publish(new Bytes(args[0]), new Bytes(args[1]))),
                    "SUBSCRIBE" or "PSUBSCRIBE" or "UNSUBSCRIBE" or "PUNSUBSCRIBE" => await PubSub.Subscribe(
                        [request],
                        client,
                        Options.Limits.ClientBytes,
                        isInTransaction: true
                    ),
                    "CLIENT" => await _clients.Run(ArgumentParser.Wrap(args), client),
                    "CONFIG" => await _admin.Config(ArgumentParser.Wrap(args)),
                    "SLOWLOG" => await _admin.SlowLog(ArgumentParser.Wrap(args)),
                    _ => await _connection.Run(name, args, client)
                        ?? await _keyspace.Run(name, ArgumentParser.Wrap(args), client)
                        ?? throw Errors.Arity(name),
                };
        }
        catch (ErrorReplyException error)
        {
            return Reply.Error(error.Message);
        }
    }

    private void OnFlushed(DatabaseSet databases, RedisClient client) => Flushed?.Invoke(databases, client);

    private async Task<Reply> Watch(Bytes[] keys, RedisClient client)
    {
        var unit = new CommandUnit(Formation.HasLevel5 ? UnitKind.Watch : UnitKind.Version);
        foreach (var key in keys)
        {
            var (name, partition) = (RedisLimits.KeyIn(client.Database, key), Router.PartitionOf(client.Database, key));
            var version = await Router.Scalar(unit.Encode(name), partition);
            if (key.Length > Options.Limits.KeyBytes && version?.ToNumber() <= 0)
                throw Errors.KeyTooLong;
            client.Transaction.Watch(name, version.GetValueOrDefault(), partition);
        }

        return Reply.Ok;
    }
}
