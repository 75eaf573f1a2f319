using Akka.Actor;
using Failover.Core.Voting;
using Failover.Messages;
using Failover.Node.Replication;
using Failover.Node.Sites;

namespace Failover.Node.Hosting;

/// <summary>
/// Starts and deletes replicas as the voter asks. A node that does not know its formation yet starts as many as it is configured
/// for, because a bootstrap needs them. It switches to the formation's count as soon as it learns it.
/// </summary>
internal sealed partial class NodeActors
{
    /// <summary>Guards the set of replicas, which start-up and then <see cref="PartitionHost"/> change.</summary>
    private readonly Lock _hosting = new();
    private readonly HashSet<PartitionId> _deleting = [];
    private long _replicasStarted;

    /// <summary>The replicas to open before a majority has confirmed the placement.</summary>
    private IEnumerable<PartitionId> FirstReplicas(int count)
    {
        var all = Enumerable.Range(0, count).Select(i => new PartitionId(i));
        if (!_settings.HasData)
            return [];
        if (_memory.Formation is null && !_settings.Profile.AwaitsAdd)
            return all;

        var (stored, state) = (_replicaDisk.Stored.ToHashSet(), _memory.Votes.State);
        return all.Where(p => stored.Contains(p) || state?.ViewOf(p)?.On(_settings.Node) is not null);
    }

    private void HostFirstReplicas()
    {
        SetPartitions(_knowledge.Partitions ?? _settings.Partitions);
        foreach (var partition in FirstReplicas(_board.Count).ToArray())
            Host(partition);
    }

    private void AdoptPartitions(int count)
    {
        if (count != _settings.Partitions && !_settings.Profile.AwaitsAdd)
            LogOtherPartitions(_settings.Partitions, count);
        SetPartitions(count);
    }

    private void SetPartitions(int count)
    {
        var before = _board.Count;
        _board.Count = count;
        if (!_settings.HasData)
            return;
        for (var i = count; i < before; i++)
            Interlocked.Exchange(ref _replicas[i], null)?.Tell(PoisonPill.Instance);
        for (var i = before; i < count; i++)
            StartFollowers(new PartitionId(i));
    }

    private void Host(PartitionId partition)
    {
        if (_deleting.Contains(partition))
            return;
        if (Replica(partition) is null)
            Volatile.Write(ref _replicas[partition.Value], StartReplica(partition));
        _voter.Tell(new VoterInput.ReplicaStarted(partition));
    }

    private async Task<PartitionHost.Deleted> Delete(PartitionId partition)
    {
        _deleting.Add(partition);
        if (Interlocked.Exchange(ref _replicas[partition.Value], null) is { } actor)
            await actor.GracefulStop(TimeSpan.FromHours(1)).ConfigureAwait(false);
        try
        {
            await _replicaDisk.Delete(partition).ConfigureAwait(false);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            LogNotDeleted(partition, failed.Message);
        }

        return new(partition);
    }

    private void Deliver(ReplicaEnvelope message)
    {
        if (Replica(message.Partition) is not { } actor)
            return;
        if (_local.Loop is { IsCurrent: true } && _local.Replicas[message.Partition.Value] is { } replica)
            replica.AtEndOfTurn(new Core.Replication.ReplicaInput.Received(message.From, message.Message));
        else
            actor.Tell(message, ActorRefs.NoSender);
    }

    /// <summary>These run on every data node, whether or not it has a replica of the partition.</summary>
    private void StartFollowers(PartitionId partition)
    {
        Func<IActorRef?> replica = () => Replica(partition);
        _system.ActorOf(
            Props.Create(() => new ReplicaAddress(replica)).WithDispatcher(LoopDispatcher.Data),
            ActorNames.Data(partition)
        );
        _applications.Enqueue(StartApplication(_services, partition));
        if (_otherSite is null)
            return;
        var setup = new SiteCopierSetup(
            _otherSite,
            _siteSight,
            _board,
            _clock,
            () => _knowledge.State,
            Replica,
            _settings.DataDirectory,
            _log
        );
        _ = new SiteCopier(setup, partition).Run(_stopCopying.Token);
    }

    [LoggerMessage(
        EventId = 30,
        Level = LogLevel.Warning,
        Message = "failover.partitions is {Configured} on this node, but the formation has {Actual}: the formation's count is used"
    )]
    private partial void LogOtherPartitions(int configured, int actual);

    [LoggerMessage(
        EventId = 31,
        Level = LogLevel.Warning,
        Message = "partition {Partition} has moved to other nodes, but its files could not be deleted: {Reason}"
    )]
    private partial void LogNotDeleted(PartitionId partition, string reason);

    /// <summary>An actor, so that a replica that cannot be opened ends the node, as it does at start-up.</summary>
    private sealed class PartitionHost : ReceiveActor
    {
        private readonly NodeActors _node;

        public PartitionHost(NodeActors node)
        {
            _node = node;
            Change<int>(node.AdoptPartitions);
            Change<VoterEffect.StartReplica>(m =>
            {
                node.SetPartitions(m.Partitions);
                node.Host(m.Partition);
            });
            Change<Retired>(m => node.Delete(m.Partition).PipeTo(Self));
            Change<Deleted>(m =>
            {
                node._deleting.Remove(m.Partition);
                node._voter.Tell(new VoterInput.ReplicaDeleted(m.Partition));
            });
            node._knowledge.PartitionsKnown.PipeTo(Self);
        }

        public sealed record Retired(PartitionId Partition);

        public sealed record Deleted(PartitionId Partition);

        private void Change<T>(Action<T> change) =>
            Receive<T>(message =>
            {
                lock (_node._hosting)
                    change(message);
            });
    }
}
