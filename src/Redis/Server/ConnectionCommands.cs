using Failover.Redis.Execution;
using Failover.Redis.Routing;
using Failover.Transport.Clients;

namespace Failover.Redis.Server;

/// <summary>The handshake, and commands about the connection or the server.</summary>
internal sealed class ConnectionCommands(IFormation formation, RedisOptions options, ServerInfo info)
{
    /// <returns>Null if it is no such command.</returns>
    public async Task<Reply?> Run(string name, byte[][] args, RedisClient client)
    {
        switch (name, args)
        {
            case ("PING", [] or [_]) when client is { IsSubscribed: true, UsesResp3: false }:
                // A subscriber takes lists only.
                return Reply.Array(Reply.Bulk("pong"), args is [var said] ? Reply.Bulk(said) : Reply.Bulk(""));
            case ("PING", []):
                return Reply.Simple("PONG");
            case ("PING" or "ECHO", [var text]):
                return Reply.Bulk(text);
            case ("QUIT", _):
                client.IsLeaving = true;
                return Reply.Ok;
            case ("RESET", []):
                client.Transaction.Reset();
                (client.Name, client.Database, client.UsesResp3) = ("", 0, false);
                client.Credential = options.InitialCredential;
                return Reply.Simple("RESET");
            case ("AUTH", [var password]):
                return options.Authenticate is not null
                    ? Authenticate(client, password)
                    : Reply.Error(
                        "ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?"
                    );
            case ("AUTH", [_, var password]):
                return Authenticate(client, password);
            case ("AUTH", _):
                throw Errors.Syntax;
            case ("HELLO", _):
                return Hello(args, client);
            case ("COMMAND", _):
                return CommandDescriptions.Run(ArgumentParser.Wrap(args), formation.IsCluster);
            case ("ROLE", []) when info.IsMaster:
                return Reply.Array(Reply.Bulk(ServerInfo.Role), Reply.Integer(0), Reply.Array());
            case ("ROLE", []):
                return Reply.Array(
                    Reply.Bulk("slave"),
                    Reply.Bulk("?"),
                    Reply.Integer(0),
                    Reply.Bulk("connect"),
                    Reply.Integer(-1)
                );
            case ("INFO", _):
                return Reply.Verbatim(await info.Describe([.. args.Select(ArgumentParser.ToWord)], client));
            case ("WAIT", [var replicas, var timeout]):
                ArgumentParser.ToNumber(replicas);
                new Bytes(timeout).ToMilliseconds();
                // Every write that was answered is on all replicas in sync.
                return Reply.Integer(formation.Standbys);
            default:
                return null;
        }
    }

    private Reply Hello(byte[][] args, RedisClient client)
    {
        var version = client.UsesResp3 ? 3L : 2;
        if (args is [var wanted, ..])
            version = ArgumentParser.TryNumber(wanted)
                ?? throw new ErrorReplyException("ERR Protocol version is not an integer or out of range");
        if (version is not (2 or 3))
            return Reply.Error("NOPROTO unsupported protocol version");
        var name = client.Name;
        for (var i = 1; i < args.Length; i++)
        {
            switch (ArgumentParser.ToWord(args[i]))
            {
                case "AUTH" when i + 2 < args.Length:
                    if (Authenticate(client, args[i + 2]) is { IsError: true } refused)
                        return refused;
                    i += 2;
                    break;
                case "SETNAME" when i + 1 < args.Length:
                    name = ClientCommands.ToName(new Bytes(args[++i]));
                    break;
                default:
                    return Reply.Error($"ERR Syntax error in HELLO option '{Encoding.UTF8.GetString(args[i])}'");
            }
        }

        if (!client.IsAuthenticated)
            return Reply.Error(
                "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time"
            );
        client.Name = name;
        client.UsesResp3 = version == 3;
        return Reply.Map(
            Reply.Bulk("server"),
            Reply.Bulk("redis"),
            Reply.Bulk("version"),
            Reply.Bulk(RedisVersion.Text),
            Reply.Bulk("proto"),
            Reply.Integer(version),
            Reply.Bulk("id"),
            Reply.Integer(client.Id),
            Reply.Bulk("mode"),
            Reply.Bulk(info.ModeFor(client)),
            Reply.Bulk("role"),
            Reply.Bulk(info.IsMaster ? ServerInfo.Role : "replica"),
            Reply.Bulk("modules"),
            Reply.Array()
        );
    }

    /// <summary>Without a token any password is accepted, as for a Redis user with <c>nopass</c>.</summary>
    private Reply Authenticate(RedisClient client, byte[] password)
    {
        var found = options.Authenticate is { } find ? find(Encoding.UTF8.GetString(password)) : Credential.Anonymous;
        client.Credential = found ?? client.Credential;
        return found is not null
            ? Reply.Ok
            : Reply.Error("WRONGPASS invalid username-password pair or user is disabled.");
    }
}
