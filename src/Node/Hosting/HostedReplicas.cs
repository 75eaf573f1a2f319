using System.Runtime.CompilerServices;
using Akka.Actor;
using Failover.Core.Replication;
using Failover.Core.Voting;
using Failover.Messages;
using Failover.Node.Heartbeats;
using Failover.Node.Replication;
using Failover.Node.Routing;

namespace Failover.Node.Hosting;

/// <summary>
/// Starts and deletes replicas as the voter asks. A node that does not know its formation yet starts the configured number, because a
/// bootstrap needs them. It switches to the formation's partition count as soon as it learns it.
/// </summary>
/// <param name="startFollowers">Starts what runs for a partition on every data node, with or without a replica.</param>
internal sealed partial class HostedReplicas(
    NodeSettings settings,
    ActorSystem system,
    ReplicaDisk disk,
    SharedNodeStatus nodeStatus,
    LocalRoutes local,
    FormationStateCache stateCache,
    Func<PartitionId, DataId, DataSetup> setupOf,
    Action<PartitionId> startFollowers,
    ILogger log
)
{
    private readonly HashSet<PartitionId> _deleting = [];
    private readonly IActorRef?[] _replicas = new IActorRef?[NodeSettings.MaxPartitions];
    private IActorRef _voter = ActorRefs.Nobody;
    private long _replicasStarted;

    public sealed record Retired(PartitionId Partition);

    /// <summary>Guards the set of replicas. Start-up holds it from the start of the actor until <see cref="HostFirstReplicas"/> ends.</summary>
    public Lock Changing { get; } = new();

    /// <summary>The actor that applies later changes.</summary>
    public Props Actor => Props.Create(() => new PartitionHost(this, stateCache));

    /// <summary>Any thread may call it.</summary>
    public IActorRef? Find(PartitionId partition) =>
        (uint)partition.Value < _replicas.Length ? Volatile.Read(ref _replicas[partition.Value]) : null;

    /// <summary>The replicas to open before a majority has confirmed the placement.</summary>
    private IEnumerable<PartitionId> FirstReplicas(int count, AcceptorStore memory)
    {
        var all = Enumerable.Range(0, count).Select(i => new PartitionId(i));
        if (!settings.HasData)
            return [];
        if (memory.Formation is null && !settings.Profile.AwaitsAdd)
            return all;

        var (stored, state) = (disk.Stored.ToHashSet(), memory.Votes.State);
        return all.Where(p => stored.Contains(p) || state?.ViewOf(p)?.On(settings.Node) is not null);
    }

    public void HostFirstReplicas(IActorRef voter, AcceptorStore memory)
    {
        _voter = voter;
        SetPartitions(stateCache.Partitions ?? settings.Partitions);
        foreach (var partition in FirstReplicas(nodeStatus.Count, memory).ToArray())
            Host(partition);
    }

    private void AdoptPartitions(int count)
    {
        if (count != settings.Partitions && !settings.Profile.AwaitsAdd)
            LogOtherPartitions(settings.Partitions, count);
        SetPartitions(count);
    }

    private void SetPartitions(int count)
    {
        var before = nodeStatus.Count;
        nodeStatus.Count = count;
        if (!settings.HasData)
            return;
        for (var i = count; i < before; i++)
            Interlocked.Exchange(ref _replicas[i], null)?.Tell(PoisonPill.Instance);
        for (var i = before; i < count; i++)
            startFollowers(new PartitionId(i));
    }

    private void Host(PartitionId partition)
    {
        if (_deleting.Contains(partition))
            return;
        if (Find(partition) is null)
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
            await disk.Delete(partition).ConfigureAwait(false);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            LogNotDeleted(partition, failed.Message);
        }

        return new(partition);
    }

    public void Deliver(ReplicaEnvelope message)
    {
        if (Find(message.Partition) is not { } actor)
            return;
        if (local.Loop is { IsCurrent: true } && local.Replicas[message.Partition.Value] is { } replica)
            replica.AtEndOfTurn(new Core.Replication.ReplicaInput.Received(message.From, message.Message));
        else
            actor.Tell(message, ActorRefs.NoSender);
    }

    /// <summary>Delivers a request that another node has forwarded.</summary>
    public void Deliver(Request request, IActorRef sender)
    {
        if (Find(request.Partition) is not { } actor)
            return;
        if (
            request is Request.Write write
            && local.Loop is { IsCurrent: true }
            && local.Replicas[request.Partition.Value] is { } replica
        )
            replica.OnForwarded(write, sender);
        else
            actor.Tell(request, sender);
    }

    private IActorRef StartReplica(PartitionId partition)
    {
        var (store, recovered, attach) = disk.Open(partition);
        foreach (var problem in recovered.Problems)
            LogDataLost(partition, problem);
        if (recovered.TailCut is { } cut)
            LogTailCut(partition, cut);

        var setup = setupOf(partition, recovered.Data);
        // The first heartbeat must list every replica of this node, or a formation could be bootstrapped without it.
        nodeStatus.Post(
            new ReplicaStatus(
                partition,
                setup.Options.Self,
                ReplicaRole.Starting,
                Epoch.None,
                Position.Zero,
                0,
                Released: false,
                Fault: null,
                setup.Clock.Now
            )
        );
        var content = new StrongBox<RecoveredReplica?>(recovered);
        var actor = system.ActorOf(
            Props.Create(() => new DataActor(setup, store, content)).WithDispatcher(LoopDispatcher.Data),
            $"replica-{partition}-{++_replicasStarted}"
        );
        attach(actor);
        return actor;
    }

    [LoggerMessage(
        EventId = 1,
        Level = LogLevel.Error,
        Message = "partition {Partition}: its data is corrupt and was moved aside ({Problem}); it starts empty and rejoins"
    )]
    private partial void LogDataLost(PartitionId partition, StorageProblem problem);

    [LoggerMessage(
        EventId = 2,
        Level = LogLevel.Information,
        Message = "partition {Partition}: the last write in the log is incomplete and was set aside ({Cut})"
    )]
    private partial void LogTailCut(PartitionId partition, StorageProblem cut);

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
        private readonly HostedReplicas _node;

        public PartitionHost(HostedReplicas node, FormationStateCache stateCache)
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
            stateCache.PartitionsKnown.PipeTo(Self);
        }

        public sealed record Deleted(PartitionId Partition);

        private void Change<T>(Action<T> change) =>
            Receive<T>(message =>
            {
                lock (_node.Changing)
                    change(message);
            });
    }
}
