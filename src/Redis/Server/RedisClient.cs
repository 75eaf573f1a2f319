using System.Collections.Concurrent;
using Failover.Redis.Execution;
using Failover.Redis.Routing;
using Failover.Transport.Clients;

namespace Failover.Redis.Server;

/// <summary>A connection's protocol state. The event loop uses it, or the one task that the connection is waiting for.</summary>
/// <param name="wake">Makes the connection look for messages, from any thread.</param>
/// <param name="isEnding">See <see cref="Transport.Clients.IClientLink.IsEnding"/>.</param>
internal sealed class RedisClient(Action wake, Func<bool> isEnding)
{
    public const int MaxMessageBytes = 32 << 20;

    /// <summary>The memory that a queued message takes besides its encoding.</summary>
    private const int MessageOverhead = 64;

    private readonly ConcurrentQueue<ReadOnlyMemory<byte>> _messages = new();
    private long _messageBytes;

    public long Id { get; init; }
    public string Name
    {
        get;
        set => (field, Caller) = (value, default);
    } = "";

    /// <summary>Cached, because every round to a primary carries it.</summary>
    public Caller Caller
    {
        get => field.IsKnown ? field : field = Caller.Of(Address, Name);
        private set;
    }

    public string LibraryName { get; set; } = "";
    public string LibraryVersion { get; set; } = "";
    public string Address { get; init; } = "";
    public string LocalAddress { get; init; } = "";
    public string LastCommand { get; set; } = "NULL";
    public long ConnectedAt { get; } = Environment.TickCount64;
    public long ActiveAt { get; set; } = Environment.TickCount64;
    public Credential? Credential { get; set; }
    public bool IsAuthenticated => Credential is { Revoked.IsCancellationRequested: false };

    /// <summary>No further request is executed.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>It can no longer receive replies.</summary>
    public bool IsBroken { get; set; }

    /// <summary>Its last request is a blocking command, which has no reply yet.</summary>
    public bool IsAwaitingKeys { get; set; }

    public ClientPresence Presence { get; } = new(isEnding, TimeProvider.System);

    public bool UsesResp3 { get; set; }
    public int Database { get; set; }

    /// <summary>Whether it takes this node for a Sentinel; null until a request shows that.</summary>
    public bool? SeesSentinel { get; set; }

    /// <summary>In cluster mode, the newest slot map that it is known to have. At first, the one of the time when it connected.</summary>
    public SlotMap? Slots { get; set; }

    /// <summary>It has asked for all nodes of the cluster, not only for those with slots.</summary>
    public bool KnowsAllNodes { get; set; }

    public Transaction Transaction { get; } = new();

    /// <summary>Its subscriptions. Any thread may read them.</summary>
    public ImmutableHashSet<Topic> Topics { get; set; } = [];

    public long SubscriptionBytes { get; set; }
    public int Patterns { get; set; }
    public bool IsSubscribed => !Topics.IsEmpty;

    /// <summary>It has missed a message because it does not read them.</summary>
    public bool IsLagging { get; private set; }

    public int UnsentMessages => _messages.Count;
    public long UnsentMessageBytes => Volatile.Read(ref _messageBytes);
    public long HeldBytes => UnsentMessageBytes + SubscriptionBytes + Transaction.Bytes;

    /// <summary>Unknown while a primary may run an older release.</summary>
    public Caller CallerFor(IFormation formation) => formation.AcceptsCallers ? Caller : default;

    /// <summary>Any thread may call it.</summary>
    /// <param name="message">See <see cref="Reply.PushOf"/>.</param>
    public void Tell(ReadOnlyMemory<byte> message)
    {
        if (IsLagging || Interlocked.Add(ref _messageBytes, message.Length + MessageOverhead) > MaxMessageBytes)
            IsLagging = true;
        else
            _messages.Enqueue(message);
        wake();
    }

    public void DropMessages()
    {
        IsLagging = true;
        _messages.Clear();
    }

    /// <summary>Unlike <see cref="DropMessages"/>, it leaves the connection usable.</summary>
    public void SkipMessages()
    {
        while (_messages.TryDequeue(out var next))
            Interlocked.Add(ref _messageBytes, -next.Length - MessageOverhead);
    }

    /// <returns>Whether more may be queued.</returns>
    public bool WriteMessages(PackedBuffer output)
    {
        while (TryWriteMessage(output, UsesResp3))
        {
            if (output.Length > 64 * 1024)
                return true;
        }

        return false;
    }

    /// <summary>
    /// Moves the queued messages in front of a reply that ends a subscription. A RESP2 client would take a message
    /// behind it for the reply to its next command.
    /// </summary>
    public Reply AfterMessages(Reply reply, bool isResp3)
    {
        if (_messages.IsEmpty)
            return reply;
        var messages = new PackedBuffer();
        // Other subscriptions may keep adding to the queue.
        for (var left = _messages.Count; left > 0; left--)
            TryWriteMessage(messages, isResp3);
        return Reply.Several([Reply.Encoded(new Bytes(messages.Written)), reply]);
    }

    private bool TryWriteMessage(PackedBuffer output, bool isResp3)
    {
        if (Volatile.Read(ref _messageBytes) <= 0 || !_messages.TryDequeue(out var next))
            return false;
        Interlocked.Add(ref _messageBytes, -next.Length - MessageOverhead);
        output.Write((byte)(isResp3 ? '>' : '*'));
        output.Add(next.Span[1..]);
        return true;
    }
}
