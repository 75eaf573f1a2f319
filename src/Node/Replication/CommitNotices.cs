using Failover.Core.Replication;
using Failover.Node.Membership;

namespace Failover.Node.Replication;

/// <summary>
/// Sends replication messages. Under load, one that only reports a commit is held for a millisecond, because the next batch
/// reports it too. Only the event loop uses it.
/// </summary>
internal sealed class CommitNotices(ActorLoop loop, PeerDirectory directory)
{
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(1);

    private readonly Dictionary<(NodeId To, PartitionId Partition), ReplicaEnvelope> _held = [];

    /// <param name="sinceLastCommit">Short under load.</param>
    public void Send(NodeId to, ReplicaEnvelope envelope, TimeSpan sinceLastCommit)
    {
        if (
            envelope.Message is ReplicaMessage.Replicate { Entries.IsEmpty: true, Confirm: false }
            && sinceLastCommit < 2 * Delay
        )
        {
            if (_held.Count == 0)
                loop.Alarm(Delay, SendHeld);
            _held[(to, envelope.Partition)] = envelope;
            return;
        }

        if (
            _held.Count > 0
            && envelope.Message is ReplicaMessage.Replicate
            && _held.Remove((to, envelope.Partition))
            && _held.Count == 0
        )
            loop.Alarm(null);
        directory.Send(to, envelope);
    }

    private void SendHeld()
    {
        foreach (var ((to, _), envelope) in _held)
            directory.Send(to, envelope);
        _held.Clear();
    }
}
