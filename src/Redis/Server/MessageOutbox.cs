using System.Buffers.Binary;

namespace Failover.Redis.Server;

/// <summary>Forwards the published messages to the other nodes, in order and in batches. Thread-safe.</summary>
/// <param name="confirm">Completes when the reachable nodes have delivered everything that was sent before, or have failed to reply.</param>
internal sealed class MessageOutbox(Func<Task> confirm)
{
    public const int MaxUnconfirmedBytes = 4 << 20;

    private const int ConfirmEveryBytes = MaxUnconfirmedBytes / 8;

    /// <summary>An array's header, and its place in a list.</summary>
    private const int MessageOverhead = 32;

    private readonly Lock _gate = new();
    private List<byte[]> _queued = [];
    private bool _isSending;
    private long _unconfirmed;
    private long _sentSinceConfirmation;
    private volatile TaskCompletionSource? _room;

    /// <summary>Sends messages in the form of <see cref="Unpack"/>. They may be lost with a connection, as in Redis Cluster.</summary>
    public Action<List<byte[]>>? Send { get; set; }

    /// <summary>A client waits for it before it publishes. Otherwise it could fill the memory of a node that has more subscribers.</summary>
    public Task Room => _room?.Task ?? Task.CompletedTask;

    /// <summary>A message is the length of its channel, the channel and the text.</summary>
    /// <returns>Null if it has another form.</returns>
    public static (Bytes Channel, Bytes Text)? Unpack(ReadOnlyMemory<byte> message) =>
        BinaryPrimitives.TryReadInt32LittleEndian(message.Span, out var length)
        && (uint)length <= message.Length - sizeof(int)
            ? (new(message.Slice(sizeof(int), length)), new(message[(sizeof(int) + length)..]))
            : null;

    public void Add(Bytes channel, Bytes text)
    {
        if (Send is null)
            return;
        byte[] message = [0, 0, 0, 0, .. channel.Span, .. text.Span];
        BinaryPrimitives.WriteInt32LittleEndian(message, channel.Length);
        lock (_gate)
        {
            _queued.Add(message);
            if ((_unconfirmed += message.Length + MessageOverhead) > MaxUnconfirmedBytes)
                _room ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            if (_isSending)
                return;
            _isSending = true;
        }

        // A task, because a send that fails while the node stops must not end the process.
        _ = Task.Run(SendAll);
    }

    private void SendAll()
    {
        while (Take() is { } batch)
        {
            Send!(batch);
            _sentSinceConfirmation += batch.Sum(message => (long)message.Length + MessageOverhead);
            if (_sentSinceConfirmation < ConfirmEveryBytes)
                continue;
            _ = Confirm(_sentSinceConfirmation);
            _sentSinceConfirmation = 0;
        }
    }

    private List<byte[]>? Take()
    {
        lock (_gate)
        {
            if (!(_isSending = _queued.Count > 0))
                return null;
            (var batch, _queued) = (_queued, []);
            return batch;
        }
    }

    private async Task Confirm(long bytes)
    {
        await confirm().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            if ((_unconfirmed -= bytes) > MaxUnconfirmedBytes)
                return;
            _room?.SetResult();
            _room = null;
        }
    }
}
