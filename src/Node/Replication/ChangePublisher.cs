using Failover.Core.Replication;
using Failover.Node.Feed;
using Failover.Redis.Blocking;

namespace Failover.Node.Replication;

/// <summary>Passes a replica's committed changes on to watchers, blocked Redis clients and keyspace notifications.</summary>
internal sealed class ChangePublisher(Replica replica, PartitionFeed feed, WaitQueues blocked, DataSetup setup)
    : IChangeSink
{
    public void Changed(ChangeKind kind, in Item item)
    {
        feed.Changed(kind, item);
        blocked.Changed(item.Key);
    }

    public void Editing(in Value value) => feed.Editing(value);

    public void Notified(Bytes key, Bytes name) =>
        setup.PubSub.KeyspaceEvents.Notify(
            setup.Options.Partition.Value,
            feed.Last.Sequence + 1,
            key,
            name,
            replica.Entries.Settings.Events,
            replica.IsLeading
        );

    public void Skipped() => feed.Skipped();

    public void Applied(Position entry)
    {
        feed.Applied(entry);
        blocked.Committed();
    }

    public void Reset(Position at) => feed.Reset(at);

    public void Publish() => feed.Publish();

    public void OnRoleChanged(ReplicaRole role)
    {
        if (role is ReplicaRole.Standby or ReplicaRole.Promoting or ReplicaRole.Primary)
            setup.PubSub.KeyspaceEvents.UseLog(setup.Options.Partition.Value, isLocal: true);
    }

    public void Stop()
    {
        feed.Detach();
        setup.PubSub.KeyspaceEvents.UseLog(setup.Options.Partition.Value, isLocal: false);
    }
}
