using Akka.Actor;
using Failover.Node.Redis.Scripting;
using Failover.Node.Routing;

namespace Failover.Node.Redis;

/// <summary>What Redis' commands mean here. Any node carries them out; reads and writes keep the promises they have over HTTP.</summary>
internal sealed class RedisCommands
{
    private readonly HttpSettings _limits;
    private readonly ClientCounts _clients = new();
    private readonly PubSub _news;
    private readonly ConnectionCommands _connection;
    private readonly SentinelCommands _sentinel;
    private readonly KeyspaceCommands _keyspace;
    private readonly Scripts _scripts;
    private readonly PlainCommands _plain;
    private readonly Transactions _transactions;

    /// <param name="system">The node's, by which what is published reaches the others; null: there are none.</param>
    public RedisCommands(
        INodeService node,
        NodeSettings settings,
        ActorSystem? system = null,
        TimeProvider? time = null
    )
    {
        _limits = settings.Http;
        _plain = new PlainCommands(node, _limits);
        _news = system is null ? new PubSub() : PubSub.Among(system, node);
        _sentinel = new SentinelCommands(node, settings.Service.Name, _news);
        var map = new MapReader(node, _limits);
        _transactions = new Transactions(node, map, _limits, _news, time ?? TimeProvider.System);
        _keyspace = new KeyspaceCommands(map, _transactions);
        _connection = new ConnectionCommands(node, settings, new ServerInfo(settings, map, _clients));
        _scripts = new Scripts(InScript);
    }

    /// <summary>The client has connected.</summary>
    public void Enter(RedisClient client) => _clients.Enter(client);

    /// <summary>The client is gone.</summary>
    public void Leave(RedisClient client)
    {
        _news.Leave(client);
        _clients.Leave(client);
    }

    public Task<Reply> Run(byte[][] request, RedisClient client) =>
        _plain.Run(request, client) ?? RunAny(request, client);

    private async Task<Reply> RunAny(byte[][] request, RedisClient client)
    {
        // Scripts, transactions and large values take their time: not the one of the thread that has read them.
        if (!Thread.CurrentThread.IsThreadPoolThread)
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var (name, args) = (RedisValue.ToWord(request[0]), request[1..]);
        if (!client.IsKnown && name is not ("AUTH" or "HELLO" or "QUIT" or "RESET"))
            return Reply.Error("NOAUTH Authentication required.");
        if (CommandTable.WhyNot(request) is { } wrong)
            return Fail(client, wrong);
        try
        {
            return await Run(name, args, client) ?? Fail(client, CommandTable.WrongNumber(request[0]));
        }
        catch (ErrorReplyException failed)
        {
            return Reply.Error(failed.Message);
        }
    }

    private async Task<Reply?> Run(string name, byte[][] args, RedisClient client)
    {
        if (name is not ("AUTH" or "HELLO" or "PING" or "INFO"))
            client.SeesSentinel ??= name == "SENTINEL";
        if (client.Queue is null && StringCommands.AmountOf(name, args) is { } amount)
            return await _transactions.Add(args[0], amount, client);
        if (await _transactions.Run(name, args, client) is { } ended)
            return ended;
        if ((OnKeys(name, args) ?? _scripts.Find(name, args)) is { } command)
            return client.Queue is null
                ? (await _transactions.Run([command], ImmutableDictionary<string, long>.Empty, client))![0]
                : Enqueue(command, args, client);
        if (client.Queue is null || name is "QUIT" or "RESET")
            return await RunOther(name, args, client);
        return Enqueue(KeyspaceCommands.Find(name, args) ?? Late(name, args, client), args, client);
    }

    /// <returns>Null if it does something else than to read and change keys.</returns>
    private Func<Draft, Reply>? OnKeys(string name, byte[][] args) =>
        KeyCommands.Find(name, args) ?? _news.Find(name, args);

    /// <returns>Null if scripts may not call it.</returns>
    private Func<Draft, Reply>? InScript(string name, byte[][] args) =>
        (name, args) switch
        {
            ("PING", []) => _ => Reply.Simple("PONG"),
            ("PING" or "ECHO", [var text]) => _ => Reply.Bulk(text),
            ("SCAN", [var cursor, .. var options]) => keys => KeyspaceCommands.ScanAll(keys, cursor, options),
            // Its answer comes from other nodes, when the script has ended.
            ("PUBSUB", _) => null,
            _ => OnKeys(name, args) ?? KeyspaceCommands.Find(name, args),
        };

    /// <summary>A command of a transaction that runs after its write, in the database that was selected at its place.</summary>
    private Func<Draft, Reply> Late(string name, byte[][] args, RedisClient client) =>
        keys =>
        {
            var database = keys.Database;
            return Reply.Late(() => RunIn(database, name, args, client));
        };

    private async Task<Reply> RunIn(int database, string name, byte[][] args, RedisClient client)
    {
        client.Database = database;
        try
        {
            return await RunOther(name, args, client)
                ?? Reply.Error(CommandTable.WrongNumber([.. name.Select(c => (byte)c)]));
        }
        catch (ErrorReplyException failed)
        {
            return Reply.Error(failed.Message);
        }
    }

    private async Task<Reply?> RunOther(string name, byte[][] args, RedisClient client)
    {
        if (name is "SUBSCRIBE" or "PSUBSCRIBE")
            _sentinel.Follow();
        if (name == "RESET")
            _news.Leave(client);
        return name == "UNWATCH"
            ? Reply.Ok
            : await _connection.Run(name, args, client)
                ?? _news.Run(name, args, client)
                ?? _scripts.Run(name, args)
                ?? _sentinel.Run(name, args)
                ?? await _keyspace.Run(name, args, client);
    }

    private Reply Enqueue(Func<Draft, Reply> command, byte[][] args, RedisClient client)
    {
        client.QueuedBytes += args.Sum(a => a.Length + 100L);
        if (client.QueuedBytes > _limits.BodyBytes)
            return Fail(client, "ERR the transaction is too large (failover.limits.body)");
        client.Queue!.Add(command);
        return Reply.Simple("QUEUED");
    }

    /// <summary>What could not be queued is not left out: the whole transaction will be.</summary>
    private static Reply Fail(RedisClient client, string error)
    {
        client.HasBrokenQueue = client.Queue is not null;
        return Reply.Error(error);
    }
}
