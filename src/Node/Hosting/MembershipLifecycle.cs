using Akka.Actor;
using Failover.Core.Consensus;

namespace Failover.Node.Hosting;

/// <summary>Ends this node's run when its membership changes: on removal, for a recovery, or for a higher incarnation.</summary>
internal sealed partial class MembershipLifecycle(NodeRuntime runtime)
{
    /// <summary>Time to send the reply to the operator first.</summary>
    private static readonly TimeSpan RestartDelay = TimeSpan.FromMilliseconds(100);

    private readonly ILogger _log = runtime.Log;

    private DurableFile RecoveryFile => runtime.Disk.File("recovery");

    public void WatchForRemoval() =>
        runtime.StartCritical(Props.Create(() => new RemovalWatch(runtime.Settings.Node)), "removal-watch");

    /// <summary>Records the operator's decision and ends this run. The next one executes it, before it contacts any node.</summary>
    public void BeginRecovery(FormationState known)
    {
        RecoveryFile.Save(StateCodec.Encode(new AcceptorState(Ballot.None, Ballot.None, known)));
        runtime.System.Scheduler.Advanced.ScheduleOnce(RestartDelay, Restart);
    }

    /// <summary>The file is deleted last, so an interrupted recovery starts over.</summary>
    public void FinishRecovery(ReplicaDisk replicas)
    {
        var file = RecoveryFile;
        if (file.Load() is not { } content)
            return;

        var previous = StateCodec.Decode(content).State!;
        var votes = Recovery.Rebuild(
            previous,
            new FormationId(Guid.NewGuid()),
            runtime.Settings.Profile,
            new ChangeAuthor(runtime.Clock.WallNow, runtime.Settings.Node),
            partition => replicas.Open(partition).Recovered is var found ? (found.Data, found.Tail.Epoch) : default
        );
        var store = new Heartbeats.AcceptorStore(runtime.Disk);
        store.Save(votes);
        store.Save(votes.State!.Formation);
        File.Delete(file.Path);
        LocalDisk.Instance.SyncDirectory(runtime.Disk.Root);
        LogRecovered(previous.Formation, votes.State.Formation);
    }

    /// <summary>Peers know a higher incarnation and ignore this process, so restart above it.</summary>
    public void RestartWithIncarnation(Incarnation known)
    {
        LogOutgrown(known);
        runtime.Disk.Outgrow(known);
        Restart();
    }

    /// <summary>Shuts down with the exit reason that asks for a restart.</summary>
    private void Restart() =>
        _ = CoordinatedShutdown.Get(runtime.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance);

    [LoggerMessage(
        EventId = 4,
        Level = LogLevel.Warning,
        Message = "other nodes know this node by the newer incarnation {Known}: restarting with a higher incarnation"
    )]
    private partial void LogOutgrown(Incarnation known);

    [LoggerMessage(
        EventId = 32,
        Level = LogLevel.Warning,
        Message = "formation {Former} was rebuilt from this node as formation {Formation}; its other members are excluded"
    )]
    private partial void LogRecovered(FormationId former, FormationId formation);

    /// <summary>A node exits when its removal completes. One that is started after that keeps running, so that it can be added again.</summary>
    private sealed class RemovalWatch : ReceiveActor
    {
        private bool _wasMember;

        public RemovalWatch(NodeId self)
        {
            Context.System.EventStream.Subscribe(Self, typeof(StateLearned));
            Receive<StateLearned>(m =>
            {
                var stage = m.State.StageOf(self);
                if (stage == MemberStage.Removed && _wasMember)
                    CoordinatedShutdown.Get(Context.System).Run(CoordinatedShutdown.ClusterLeavingReason.Instance);
                _wasMember |= stage is not (null or MemberStage.Removed);
            });
        }
    }
}
