using System.Collections.Concurrent;

namespace Failover.Redis.Server;

/// <summary>Delivers keyspace notifications to this node's subscribers, in order and at most once. Thread-safe.</summary>
/// <remarks>
/// A partition's events come from the local replica's log once that replica has been in sync, and otherwise from the primary. A new replica
/// replays old entries, and around a move both sources may report an entry, so each source skips what the other has delivered.
/// </remarks>
internal sealed class KeyspaceEvents(PubSub pubSub)
{
    /// <summary>A forwarded event is this word, the partition, the entry's sequence, the channel and the message.</summary>
    public const string Forwarded = "KEYEVENT";

    private readonly ConcurrentDictionary<int, Progress> _partitions = new();

    private sealed class Progress
    {
        public Lock Gate { get; } = new();
        public bool IsLocal { get; set; }
        public long FromLog { get; set; }
        public long FromPrimary { get; set; }
    }

    /// <summary>Sends a message to the nodes that have no in-sync replica of a partition.</summary>
    public Action<int, byte[][]>? Forward { get; set; }

    /// <summary>Called when the local replica is in sync, and when it stops.</summary>
    public void UseLog(int partition, bool isLocal)
    {
        var progress = Of(partition);
        lock (progress.Gate)
            progress.IsLocal = isLocal;
    }

    /// <summary>An event from the local replica's log.</summary>
    public void Notify(int partition, long sequence, Bytes key, Bytes name, KeyEvents channels, bool isPrimary)
    {
        // Cluster clients subscribe at every master.
        if (pubSub.IsCluster && !isPrimary)
            return;
        var database = Databases.DatabaseOf(key.Span);
        var plain = Databases.PlainName(key).Span;
        if (channels.HasFlag(KeyEvents.OnKeyChannel))
            Send([.. Encoding.ASCII.GetBytes($"__keyspace@{database}__:"), .. plain], name.Span.ToArray());
        if (channels.HasFlag(KeyEvents.OnEventChannel))
            Send([.. Encoding.ASCII.GetBytes($"__keyevent@{database}__:"), .. name.Span], plain.ToArray());

        void Send(byte[] channel, byte[] message)
        {
            var progress = Of(partition);
            lock (progress.Gate)
            {
                if (isPrimary || (progress.IsLocal && sequence > progress.FromPrimary))
                {
                    progress.FromLog = sequence;
                    pubSub.Deliver(new(channel), new(message));
                }
            }

            if (isPrimary && !pubSub.IsCluster && pubSub.Peers.Count(new Bytes(channel)) > 0)
                Forward?.Invoke(
                    partition,
                    [
                        Encoding.ASCII.GetBytes(Forwarded),
                        ArgumentParser.FromNumber(partition),
                        ArgumentParser.FromNumber(sequence),
                        channel,
                        message,
                    ]
                );
        }
    }

    /// <summary>An event from the primary.</summary>
    public void Receive(byte[][] words)
    {
        var (progress, sequence) = (Of((int)ArgumentParser.ToNumber(words[1])), ArgumentParser.ToNumber(words[2]));
        lock (progress.Gate)
        {
            if (pubSub.IsCluster || progress.IsLocal || sequence <= progress.FromLog)
                return;
            progress.FromPrimary = sequence;
            pubSub.Deliver(new(words[3]), new(words[4]));
        }
    }

    private Progress Of(int partition) => _partitions.GetOrAdd(partition, _ => new());
}
