using Akka.Actor;
using Failover.Core.Replication;
using Failover.Redis.Blocking;
using Failover.Redis.Execution;

namespace Failover.Node.Replication;

/// <summary>A replica's Redis executors: one on the event loop, and one for each slow command. Only the replica's actor uses it.</summary>
/// <param name="owner">Receives <see cref="ReplicaInput.DetachedEnded"/>.</param>
internal sealed class RedisExecutors(DataSetup setup, WaitQueues blocked, IActorRef owner)
{
    private readonly SlowLog _slowLog = new();
    private Task _slowReads = Task.CompletedTask;

    public RedisExecutor OnLoop => field ??= Create(isDetached: false);

    /// <summary>Uses a dedicated thread, so as not to starve the pool. Reads run one at a time, as do a replica's writes.</summary>
    public void RunDetached(DetachedRequest request)
    {
        var (isRead, queuedAt) = (request.Request.Command.IsRead, setup.Clock.Now);
        var task = (isRead ? _slowReads : Task.CompletedTask).ContinueWith(
            _ =>
            {
                try
                {
                    if (!isRead || setup.Clock.Now - queuedAt < DataActor.RetryInterval)
                        request.Run(Create(isDetached: true));
                }
                finally
                {
                    owner.Tell(new ReplicaInput.DetachedEnded(request));
                }
            },
            CancellationToken.None,
            TaskContinuationOptions.HideScheduler,
            new OwnThreadScheduler("failover-slow")
        );
        if (isRead)
            _slowReads = task;
    }

    private RedisExecutor Create(bool isDetached) =>
        new(setup.Limits)
        {
            Partition = setup.Options.Partition.Value,
            Partitions = setup.NodeStatus.Count,
            IsDetached = isDetached,
            Subscribers = setup.PubSub.Count,
            Waiting = isDetached ? null : blocked,
            SlowLog = _slowLog,
        };
}
