using Akka.Actor;
using Failover.Core.Consensus;
using Failover.Messages;

namespace Failover.Node.Hosting;

/// <summary>The two changes of membership that end a run of this node: its removal, and a recovery.</summary>
internal sealed partial class NodeActors
{
    /// <summary>Time to send the reply to the operator first.</summary>
    private static readonly TimeSpan RestartAfter = TimeSpan.FromMilliseconds(100);

    private DurableFile RecoveryFile => _disk.File("recovery");

    /// <summary>Records the operator's decision and ends this run. The next one executes it, before it talks to any node.</summary>
    private void BeginRecovery(FormationState known)
    {
        RecoveryFile.Save(StateCodec.Encode(new AcceptorState(Ballot.None, Ballot.None, known)));
        _system.Scheduler.Advanced.ScheduleOnce(RestartAfter, () =>
            CoordinatedShutdown.Get(_system).Run(CoordinatedShutdown.ClusterDowningReason.Instance)
        );
    }

    /// <summary>The file is deleted last, so an interrupted recovery starts over.</summary>
    private void FinishRecovery()
    {
        var file = RecoveryFile;
        if (file.Load() is not { } content)
            return;

        var previous = StateCodec.Decode(content).State!;
        var votes = Recovery.Rebuild(
            previous,
            new FormationId(Guid.NewGuid()),
            _settings.Profile,
            new ChangeAuthor(_clock.WallNow, _settings.Node),
            partition => _replicaDisk.Open(partition).Recovered is var found ? (found.Data, found.Tail.Epoch) : default
        );
        var memory = new Heartbeats.AcceptorStore(_disk);
        memory.Save(votes);
        memory.Save(votes.State!.Formation);
        File.Delete(file.Path);
        LocalDisk.Instance.SyncDirectory(_disk.Root);
        LogRecovered(previous.Formation, votes.State.Formation);
    }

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
