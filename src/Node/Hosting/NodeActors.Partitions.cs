using Akka.Actor;
using Failover.Core.Voting;
using Failover.Node.Replication;
using Failover.Node.Routing;
using Failover.Node.Sites;

namespace Failover.Node.Hosting;

/// <summary>
/// A node that does not know its formation yet starts as many replicas as it is configured for, because a bootstrap needs
/// them. It switches to the formation's count as soon as it learns it.
/// </summary>
internal sealed partial class NodeActors
{
    private void AdoptPartitions(int count)
    {
        if (count != _settings.Partitions)
            LogOtherPartitions(_settings.Partitions, count);
        if (count != _board.Count)
            HostPartitions(count);
    }

    private void HostPartitions(int count)
    {
        var before = _board.Count;
        _board.Count = count;
        if (!_settings.HasData)
            return;
        for (var i = count; i < before; i++)
            _system.Stop(Interlocked.Exchange(ref _replicas[i], null));
        foreach (var replica in _replicas.OfType<IActorRef>())
            replica.Tell(MemoryShare.Among(count));
        for (var i = before; i < count; i++)
            StartPartition(new PartitionId(i));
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

    private void StartPartition(PartitionId partition)
    {
        Volatile.Write(ref _replicas[partition.Value], StartReplica(partition));
        _voter.Tell(new VoterInput.ReplicaStarted(partition));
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

    /// <summary>An actor, so that a replica that cannot be opened ends the node, as it does at start-up.</summary>
    private sealed class PartitionWatch : ReceiveActor
    {
        public PartitionWatch(Knowledge knowledge, Action<int> adopt)
        {
            Receive(adopt);
            knowledge.PartitionsKnown.PipeTo(Self);
        }
    }
}
