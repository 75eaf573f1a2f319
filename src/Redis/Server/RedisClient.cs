using System.Collections.Concurrent;

namespace Failover.Redis.Server;

/// <summary>A connection's protocol state. The event loop uses it, or the one task that the connection is waiting for.</summary>
/// <param name="wake">Makes the connection look for messages, from any thread.</param>
internal sealed class RedisClient(Action wake)
{
    public const int MaxMessageBytes = 32 << 20;

    private readonly ConcurrentQueue<(Reply Message, int Size)> _messages = new();
    private long _messageBytes;

    public long Id { get; init; }
    public string Name { get; set; } = "";
    public bool IsAuthenticated { get; set; }

    /// <summary>No further request is executed.</summary>
    public bool IsLeaving { get; set; }
    public bool SpeaksResp3 { get; set; }
    public int Database { get; set; }

    /// <summary>Whether it takes this node for a Sentinel; null until a request shows that.</summary>
    public bool? SeesSentinel { get; set; }

    public Transaction Transaction { get; } = new();

    /// <summary>Names in Latin-1. Any thread may read them.</summary>
    public ImmutableHashSet<string> Channels { get; set; } = [];

    /// <inheritdoc cref="Channels"/>
    public ImmutableDictionary<string, Glob> Patterns { get; set; } = ImmutableDictionary<string, Glob>.Empty;

    public long SubscriptionBytes { get; set; }
    public bool IsSubscribed => Channels.Count + Patterns.Count > 0;

    /// <summary>It has missed a message because it does not read them.</summary>
    public bool IsLagging { get; private set; }

    public long HeldBytes => Volatile.Read(ref _messageBytes) + SubscriptionBytes + Transaction.Bytes;

    /// <summary>Any thread may call it.</summary>
    public void Tell(Reply message, int size)
    {
        if (IsLagging || Interlocked.Add(ref _messageBytes, size) > MaxMessageBytes)
            IsLagging = true;
        else
            _messages.Enqueue((message, size));
        wake();
    }

    public void DropMessages()
    {
        IsLagging = true;
        _messages.Clear();
    }

    /// <returns>Whether more may be queued.</returns>
    public bool WriteMessages(PackedBuffer output)
    {
        while (Volatile.Read(ref _messageBytes) > 0 && _messages.TryDequeue(out var next))
        {
            Interlocked.Add(ref _messageBytes, -next.Size);
            next.Message.WriteTo(output, SpeaksResp3);
            if (output.Length > 64 * 1024)
                return true;
        }

        return false;
    }
}
