using Failover.Core.Replication;
using Failover.Node.Membership;

namespace Failover.Node.Replication;

/// <summary>
/// Sends replication messages. Under load, one that only reports a commit is held briefly, because the partition's
/// next batch reports it too. Only the event loop uses it.
/// </summary>
internal sealed class CommitNotices(ActorLoop loop, PeerDirectory directory)
{
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(1);

    /// <summary>When partitions share the load, each one's next batch is further away.</summary>
    private static readonly TimeSpan SharedDelay = 5 * Delay;

    private readonly Dictionary<(NodeId To, PartitionId Partition), ReplicaEnvelope> _held = [];
    private (PartitionId Partition, Instant At) _lastCommit;

    /// <summary>Null unless the node is under load.</summary>
    private TimeSpan? _holdFor;

    /// <summary>Call it before sending the first message that reports a new commit position.</summary>
    public void Committed(PartitionId partition, Instant now)
    {
        _holdFor =
            now - _lastCommit.At >= 2 * Delay ? null
            : partition == _lastCommit.Partition ? Delay
            : SharedDelay;
        _lastCommit = (partition, now);
    }

    public void Send(NodeId to, ReplicaEnvelope envelope)
    {
        if (
            envelope.Message is ReplicaMessage.Replicate { Entries.IsEmpty: true, Confirm: false }
            && _holdFor is { } delay
        )
        {
            if (_held.Count == 0)
                loop.Alarm(delay, SendHeld);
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
