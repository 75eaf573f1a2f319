using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;

namespace Failover.Core.Replication;

/// <summary>Every request that a primary has accepted and not answered, by what it waits for.</summary>
internal sealed class PendingRequests
{
    private readonly ReplicaContext _context;

    /// <summary>Each queue registers itself, so none can be missing from <see cref="Count"/> or <see cref="FailAll"/>.</summary>
    private readonly List<IQueue> _queues = [];

    public PendingRequests(ReplicaContext context)
    {
        _context = context;
        Uncommitted = new(this, reply => reply.Token);
        Withheld = new(this, reply => reply.Token);
        Writes = new(this, TokenOf);
        LargeWrites = new(this, TokenOf);
        InTransfer = new(this, TokenOf);
        ReadsAwaitingLease = new(this, TokenOf);
        ReadsAwaitingStamp = new(this, waiting => TokenOf(waiting.Read));
        Parked = new(this, TokenOf);
    }

    private interface IQueue
    {
        void FailAll();
    }

    /// <summary>Replies that wait for a sequence to commit.</summary>
    public RequestQueue<(long Sequence, RequestToken Token, RequestOutcome Outcome)> Uncommitted { get; }

    /// <summary>Committed replies that wait for the lease, or for enough in-sync replicas.</summary>
    public RequestQueue<(RequestToken Token, RequestOutcome Outcome)> Withheld { get; }

    /// <summary>Writes that wait for the next batch.</summary>
    public RequestQueue<ReplicaInput.Write> Writes { get; }

    /// <summary>Writes that will be sent in chunks, once the previous such write is committed.</summary>
    public RequestQueue<ReplicaInput.Write> LargeWrites { get; }

    /// <summary>The one write whose chunks are being sent.</summary>
    public RequestQueue<ReplicaInput.Write> InTransfer { get; }

    public RequestQueue<ReplicaInput> ReadsAwaitingLease { get; }

    /// <summary>Reads that wait for the commit of a timestamp at or after their read time.</summary>
    public RequestQueue<(ReplicaInput Read, long Time)> ReadsAwaitingStamp { get; }

    /// <summary>Requests that arrived during a promotion or a switchover.</summary>
    public RequestQueue<ReplicaInput> Parked { get; }

    public int Count { get; private set; }

    public static RequestToken TokenOf(ReplicaInput request) =>
        request switch
        {
            ReplicaInput.Write write => write.Token,
            ReplicaInput.Read read => read.Token,
            ReplicaInput.ReadAll all => all.Token,
            _ => throw new UnreachableException($"Not a request: {request}"),
        };

    /// <returns>True if too many requests are waiting. The request has then been refused.</returns>
    public bool RefuseIfFull(ReplicaInput request)
    {
        if (Count < _context.Options.MaxWaiting)
            return false;
        _context.Refuse(TokenOf(request), RefusalKind.Overloaded, $"{Count} requests are already queued");
        return true;
    }

    public bool IsExpired(ReplicaInput request) =>
        request is ReplicaInput.Write { Deadline: { } deadline }
        && deadline.HasPassed(_context.Options.Run, _context.Now)
        && !Mutant.IgnoreDeadline;

    /// <returns>True if the request's deadline has passed. The request has then been rejected.</returns>
    public bool RejectIfExpired(ReplicaInput request)
    {
        if (!IsExpired(request))
            return false;
        var options = _context.Options;
        _context.Answer(TokenOf(request), new RequestOutcome.Expired(options.Self.Node, options.Run, _context.Now));
        return true;
    }

    /// <summary>Keeps the queues short during an outage. An expired request behind one that is not is rejected when its turn comes.</summary>
    public void RejectOldestExpired()
    {
        while (LargeWrites.TryPeek(out var write) && RejectIfExpired(write))
            LargeWrites.Dequeue();
        while (ReadsAwaitingLease.TryPeek(out var read) && RejectIfExpired(read))
            ReadsAwaitingLease.Dequeue();
        while (ReadsAwaitingStamp.TryPeek(out var waiting) && RejectIfExpired(waiting.Read))
            ReadsAwaitingStamp.Dequeue();
        while (Parked.TryPeek(out var request) && RejectIfExpired(request))
            Parked.Dequeue();
    }

    /// <summary>Fails every request with a not-primary outcome, so that callers retry at the next primary.</summary>
    public void FailAll()
    {
        _queues.ForEach(queue => queue.FailAll());
        Invariant.Holds(Count == 0);
    }

    internal sealed class RequestQueue<T> : IQueue
    {
        private readonly Queue<T> _items = new();
        private readonly PendingRequests _owner;
        private readonly Func<T, RequestToken> _tokenOf;

        public RequestQueue(PendingRequests owner, Func<T, RequestToken> tokenOf)
        {
            (_owner, _tokenOf) = (owner, tokenOf);
            owner._queues.Add(this);
        }

        public int Count => _items.Count;

        public void Enqueue(T item)
        {
            _items.Enqueue(item);
            _owner.Count++;
        }

        public bool TryPeek([MaybeNullWhen(false)] out T item) => _items.TryPeek(out item);

        public bool Any(Func<T, bool> matches) => _items.Any(matches);

        public T Dequeue()
        {
            _owner.Count--;
            return _items.Dequeue();
        }

        /// <summary>Empties the queue, so that the caller may put requests back while it goes through them.</summary>
        public T[] TakeAll()
        {
            T[] all = [.. _items];
            _owner.Count -= all.Length;
            _items.Clear();
            return all;
        }

        void IQueue.FailAll()
        {
            foreach (var item in TakeAll())
                _owner._context.Answer(_tokenOf(item), RequestOutcome.NotPrimary.Instance);
        }
    }
}
