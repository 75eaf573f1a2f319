using Akka.Actor;
using Failover.Core.Replication;
using Failover.Node.Metrics;
using Failover.Node.Routing;
using Failover.Redis.Routing;

namespace Failover.Node.Api;

/// <summary>Commands for one partition's executor.</summary>
internal sealed partial class NodeService
{
    private readonly ActorLoop _loop = LoopDispatcher.LoopOf(parts.System, LoopDispatcher.Data);

    public bool HasJoined => parts.StateCache.State is not null;

    public Task StateKnown => parts.StateCache.StateKnown;

    public int KnownPartitions => parts.StateCache.Partitions ?? 0;

    public Bytes? TryRead(PartitionId partition, Command.Execute read)
    {
        var trace = RequestTrace.Begin();
        trace?.Attempt(parts.Self);
        var outcome = parts.Local.Replicas[partition.Value]?.TryRead(read);
        if (outcome is not RequestOutcome.Written { Result: CommandResult.Reply reply })
            return default(Bytes?);
        trace?.End(RequestKind.Read, partition, new RoutingResult.Outcome(outcome));
        return reply.Bytes;
    }

    public void Execute(
        PartitionId partition,
        Command command,
        TimeSpan timeout,
        Action<ServiceResult<Bytes>> done,
        Requester? requester = null
    )
    {
        var request = new Execution(this, partition, command, timeout, done, requester)
        {
            Size = command.Size,
            Trace = RequestTrace.Begin(),
        };
        request.WatchClient();
        TellRouter(new RouterInput.Submitted(request));
    }

    public async Task<ServiceResult<KeyPage>> ListKeys(
        PartitionId partition,
        Command.ListKeys request,
        TimeSpan timeout
    )
    {
        var done = new TaskCompletionSource<ServiceResult<Bytes>>(TaskCreationOptions.RunContinuationsAsynchronously);
        Execute(partition, request, timeout, done.SetResult);
        var (page, refusal) = await done.Task.ConfigureAwait(false);
        return refusal is null ? KeyPage.Decode(page) : refusal;
    }

    public Task<(long Keys, long Expiring)[]> CountLocal(int[] partitions)
    {
        var done = new TaskCompletionSource<(long, long)[]>(TaskCreationOptions.RunContinuationsAsynchronously);
        _loop.Post(() =>
        {
            var counts = new (long Keys, long Expiring)[Databases.Count];
            foreach (var replica in partitions.Select(partition => parts.Local.Replicas[partition]))
            {
                for (var i = 0; i < counts.Length && replica?.CountKeys(i) is var (keys, expiring); i++)
                    counts[i] = (counts[i].Keys + keys, counts[i].Expiring + expiring);
            }
            done.SetResult(counts);
        });
        return done.Task;
    }

    private void TellRouter(RouterInput input)
    {
        if (_loop.IsCurrent && parts.Local.Router is { } router)
            router.Tell(input);
        else
            parts.Router.Tell(input, ActorRefs.NoSender);
    }

    private sealed class Execution(
        NodeService node,
        PartitionId partition,
        Command command,
        TimeSpan timeout,
        Action<ServiceResult<Bytes>> done,
        Requester? requester
    ) : RoutedRequest(command.IsRead ? RequestKind.Read : RequestKind.Write, partition, timeout)
    {
        private int _attempts;
        private CancellationTokenRegistration _watch;

        internal override bool NeedsClient => requester is { IsBlocked: true };

        internal override bool HasClientLeft() => requester?.HasLeft() == true;

        public void WatchClient()
        {
            if (requester is { Disconnected: { IsCancellationRequested: false } disconnected })
                _watch = disconnected.UnsafeRegister(static request => ((Execution)request!).OnDisconnected(), this);
        }

        public override Request NextAttempt()
        {
            _attempts++;
            return new Request.Write(Id, Partition, command, Stamp)
            {
                Deadline = AttemptDeadline,
                IsAbandoned = IsAbandoned,
            };
        }

        public override void End(RoutingResult answer)
        {
            _watch.Unregister();
            var (outcome, refusal) = node.Translate(answer, Partition);
            if (outcome is RequestOutcome.Written { Result: CommandResult.Reply reply })
                done(reply.Bytes);
            // Its reads can still be served, provided that no earlier attempt may have executed it.
            else if (
                refusal?.Reason == RefusalReason.NotEnoughReplicas
                && _attempts == 1
                && command is Command.Execute execute
            )
                node.Execute(Partition, execute with { IsReadOnly = true }, Timeout, done);
            else
                done(
                    refusal
                        ?? new RequestError(
                            RefusalReason.SessionExpired,
                            "the reply was lost in a retry: the command may have been executed"
                        )
                );
        }

        private void OnDisconnected() => node.TellRouter(new RouterInput.ClientDisconnected(this));
    }
}
