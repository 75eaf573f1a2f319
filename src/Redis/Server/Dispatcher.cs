using Failover.Redis.Commands;
using Failover.Redis.Execution;

namespace Failover.Redis.Server;

/// <summary>Decides where each of a client's requests runs: at a primary, in its transaction, or on this node.</summary>
internal sealed class Dispatcher(RedisServer server, RedisClient client, Pipeline pipeline)
{
    private const int MaxSubscribing = 256;

    /// <summary>Comparing a longer name with the patterns could hold up the event loop.</summary>
    private const int MaxInlineChannelBytes = 256;

    private static readonly Reply Queued = Reply.Simple("QUEUED");

    private readonly Transaction _transaction = client.Transaction;

    /// <summary>The latest run of requests that change subscriptions; null if there never was one.</summary>
    private List<byte[][]>? _subscribing;

    public static byte[][] Copy(ReadOnlySpan<Bytes> request) =>
        Array.ConvertAll(request.ToArray(), word => word.Span.ToArray());

    /// <summary>Adds one slot to the pipeline, unless the request is empty.</summary>
    public void Dispatch(ReadOnlySpan<Bytes> request)
    {
        if (request.IsEmpty)
            return;
        server.Clients.Requests++;
        if (Admit(request) is { } spec)
            Execute(spec, request);
        else
            CountRejected(request);
    }

    /// <returns>Null if it has added the refusal.</returns>
    private CommandSpec? Admit(ReadOnlySpan<Bytes> request)
    {
        if (
            !client.IsAuthenticated
            && CommandTable.Find(request[0])?.Name is not ("AUTH" or "HELLO" or "QUIT" or "RESET")
        )
        {
            pipeline.Add(Reply.Error("NOAUTH Authentication required."));
            return null;
        }

        try
        {
            var spec = CommandTable.Resolve(request, server.Cluster is null ? null : ClusterCommands.Find);
            if (Refuse(spec, request) is not { } refusal)
                return spec;
            pipeline.Add(refusal);
        }
        catch (ErrorReplyException error)
        {
            Fail(error);
        }

        return null;
    }

    private Reply? Refuse(CommandSpec spec, ReadOnlySpan<Bytes> request)
    {
        Permissions.Check(client.Credential, spec, request);
        client.LastCommand = spec.Name;
        if (client.SeesSentinel is null && spec.Name is not ("AUTH" or "HELLO" or "PING" or "INFO"))
            client.SeesSentinel = spec.Name == "SENTINEL";
        if (server.Isolation.Refuse(spec) is { } refusal)
        {
            client.IsLeaving = true;
            return refusal;
        }

        if (server.Cluster?.Redirect(spec, request, client) is not { } redirection)
            return null;
        _transaction.IsBroken = _transaction.IsOpen;
        return redirection;
    }

    private void CountRejected(ReadOnlySpan<Bytes> request)
    {
        var known = CommandTable.Find(request[0]) ?? (server.Cluster is null ? null : ClusterCommands.Find(request[0]));
        if (known is not null && server.Statistics.Of(known, request) is { } command)
            command.Total.Rejected++;
    }

    private void Execute(CommandSpec spec, ReadOnlySpan<Bytes> request)
    {
        var (slots, wasInTransaction, reply) = (pipeline.Count, _transaction.IsOpen, default(Reply));
        try
        {
            if ((reply = Route(spec, request)) is not null)
                pipeline.Add(reply);
        }
        catch (ErrorReplyException error)
        {
            Fail(error);
        }

        if (server.Statistics.Of(spec, request) is not { } command)
            return;
        if (reply == Queued)
        {
            if (!_transaction.IsBroken)
                pipeline.Calls.Queue(command);
        }
        else if (pipeline.Count == slots)
        {
            // It has joined a run of subscription changes, which has one slot.
            command.Total.Succeeded++;
        }
        else
        {
            // The wait of a blocking command is neither cost nor latency.
            var endsTransaction = wasInTransaction && spec.Name is "EXEC" or "DISCARD" or "RESET";
            pipeline.Track(pipeline.Calls.Begin(command, isTimed: !client.IsAwaitingKeys, endsTransaction));
        }
    }

    private void Fail(ErrorReplyException error)
    {
        _transaction.IsBroken = _transaction.IsOpen;
        pipeline.Add(Reply.Error(error.Message));
    }

    /// <returns>Null if it has added the slot itself.</returns>
    private Reply? Route(CommandSpec spec, ReadOnlySpan<Bytes> request)
    {
        if (spec.Has(Traits.AfterCommit | Traits.Blocks))
            RequestWidth.Check(server.Options.Limits, request.Length);
        if (spec.Has(Traits.RunsScript) && !_transaction.IsBroken)
            request = server.Scripts.Prepare(spec, request, _transaction);
        if (_transaction.IsOpen)
            return InTransaction(spec, request);
        // A backlog of reads can have gigabytes of replies, and flow control no longer slows them.
        if (client.IsBroken && spec.Has(Traits.Key) && !spec.Has(Traits.Writes | Traits.RunsScript))
            return Reply.Ok;
        if (BlockingCommands.MayBlock(spec, request))
            return Block(spec, ArgumentParser.Wrap(Copy(request)));
        if (spec.Has(Traits.Key | Traits.RunsScript))
            return Forward(spec, request);
        switch (spec.Name)
        {
            case "MULTI":
                _transaction.Open(client.Database);
                return Reply.Ok;
            case "EXEC" or "DISCARD":
                return Reply.Error($"ERR {spec.Name} without MULTI");
            case "UNWATCH":
                _transaction.Reset();
                return Reply.Ok;
            case "SELECT":
                client.Database = request[1].ToDatabase();
                return Reply.Ok;
            case "SUBSCRIBE" or "PSUBSCRIBE" or "UNSUBSCRIBE" or "PUNSUBSCRIBE":
                return Subscribe(Copy(request));
            case "PUBLISH" when request[1].Length <= MaxInlineChannelBytes:
                pipeline.AddMessage(request[1], request[2]);
                return null;
            case "PING" when request.Length == 1 && _subscribing is null && !client.IsSubscribed:
                return ServerCommands.Ping([]);
            default:
                return RunHere(Copy(request));
        }
    }

    private Reply? Forward(CommandSpec spec, ReadOnlySpan<Bytes> request)
    {
        var partition = server.Router.PartitionOf(client.Database, spec, request) ?? 0;
        foreach (var key in spec.Has(Traits.Splits) ? request[2..] : [])
        {
            if (server.Router.PartitionOf(client.Database, key) == partition)
                continue;
            RequestWidth.Check(server.Options.Limits, request.Length);
            return Split(ArgumentParser.Wrap(Copy(request)));
        }

        // As a write, it would wait for the disks.
        if (spec.Name == "SORT" && !Array.Exists(request[2..].ToArray(), word => word.Is("STORE"u8)))
        {
            request = (Bytes[])["SORT_RO", .. request[1..]];
            spec = CommandTable.Resolve(request);
        }

        var start = pipeline.Units.Length;
        Header(UnitKind.Command).WriteTo(pipeline.Units, request);
        pipeline.AddUnit(start, partition, Overlap.Of(spec, request.Length, server.Formation.Partitions));
        return null;
    }

    private Reply? InTransaction(CommandSpec spec, ReadOnlySpan<Bytes> request)
    {
        switch (spec.Name)
        {
            case "MULTI":
                return Reply.Error("ERR MULTI calls can not be nested");
            case "WATCH":
                return Reply.Error("ERR WATCH inside MULTI is not allowed");
            case "QUIT" or "RESET":
                return RunHere(Copy(request));
            case "DISCARD":
                _transaction.Reset();
                return Reply.Ok;
            case "EXEC":
                var reply = _transaction.IsBroken
                    ? Reply.Error("EXECABORT Transaction discarded because of previous errors.")
                    : Commit();
                _transaction.Reset();
                return reply;
            default:
                if (!_transaction.IsBroken)
                    _transaction.Add(
                        spec,
                        request,
                        server.Router.PartitionOf(_transaction.Database, spec, request),
                        IsDeferred(spec)
                    );
                return _transaction.Bytes <= server.Options.Limits.BodyBytes
                    ? Queued
                    : throw new ErrorReplyException("ERR the transaction is too large (failover.limits.body)");
        }
    }

    /// <summary>A command on the whole database keeps its place in the transaction if one primary has all keys.</summary>
    private bool IsDeferred(CommandSpec spec) =>
        spec.Has(Traits.AfterCommit)
        && !(
            spec.Name is "DBSIZE" or "RANDOMKEY" or "SCAN"
            && server.Formation is { Partitions: 1, IsCluster: false, HasLevel5: true }
        );

    private Reply? Commit()
    {
        if (_transaction.Deferred.Count + _transaction.Scripts.Count > 0 || _transaction.Database != client.Database)
            return CommitAndFinishHere();
        var start = pipeline.Units.Length;
        _transaction.WriteTo(pipeline.Units, Header(UnitKind.Transaction));
        pipeline.AddUnit(start, _transaction.Partition ?? 0, Overlap.Wide(_transaction.Writes));
        return null;
    }

    private Reply? CommitAndFinishHere()
    {
        var unit = new PackedBuffer();
        client.CallerFor(server.Formation).WriteTo(unit);
        _transaction.WriteTo(unit, Header(UnitKind.Transaction));
        var (deferred, selected, partition, writes) = (
            _transaction.Deferred.ToArray(),
            _transaction.Database,
            _transaction.Partition ?? 0,
            _transaction.Writes
        );
        var (scripts, firstScript) = (_transaction.Scripts.Values.ToArray(), _transaction.FirstScript);
        return Later(async () =>
        {
            var reply = await server.Router.Run(new Bytes(unit.Written), partition, writes);
            if (EncodedReplies.Elements(reply.Body) is not { } replies)
                return Reply.Encoded(reply.Body);
            foreach (var source in scripts)
                server.Scripts.Cache(source);
            var beforeScripts = deferred.Count(command => command.Index < firstScript);
            await RunDeferred(deferred[..beforeScripts], replies);
            server.Complete(reply, client);
            await RunDeferred(deferred[beforeScripts..], replies);
            client.Database = selected;
            return Reply.Array(replies);
        });
    }

    private async Task RunDeferred((int Index, int Database, byte[][] Request)[] commands, List<Reply> replies)
    {
        foreach (var (index, database, request) in commands)
        {
            client.Database = database;
            replies.Insert(index, await server.Run(request, client));
        }
    }

    private Reply? Block(CommandSpec spec, Bytes[] request)
    {
        client.IsAwaitingKeys = true;
        pipeline.Add(() => server.Blocking.Run(spec, request, client));
        return null;
    }

    /// <summary>Consecutive requests share one round trip to the other nodes.</summary>
    private Reply? Subscribe(byte[][] request)
    {
        if (_subscribing is not { Count: < MaxSubscribing } requests || !pipeline.EndsWithTransparentTask)
        {
            _subscribing = requests = [];
            pipeline.Add(
                () => server.PubSub.Subscribe(requests, client, server.Options.Limits.ClientBytes),
                isTransparent: true
            );
        }

        requests.Add(request);
        return null;
    }

    private Reply? Split(Bytes[] request) =>
        Later(() => server.Router.Split(Header(UnitKind.Command), client.CallerFor(server.Formation), request));

    private Reply? RunHere(byte[][] request) => Later(() => server.Run(request, client));

    /// <summary>The task also encodes its reply, which may be large.</summary>
    private Reply? Later(Func<Task<Reply>> task)
    {
        pipeline.Add(async () =>
        {
            var (wasSubscribed, spokeResp3) = (client.IsSubscribed, client.UsesResp3);
            var reply = Reply.Encoded(CommandUnitReply.Of(await task(), client.UsesResp3).Body);
            if (client.IsSubscribed)
                return reply;
            // RESET and EXEC can end the last subscription.
            if (wasSubscribed)
                return client.AfterMessages(reply, spokeResp3);
            // One that began and ended in a transaction was never visible to the client.
            client.SkipMessages();
            return reply;
        });
        return null;
    }

    private CommandUnit Header(UnitKind kind) => new(kind, client.Database, client.UsesResp3);
}
