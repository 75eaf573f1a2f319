using Failover.Redis.Routing;

namespace Failover.Redis.Server;

/// <summary>Whether a connection's client is still there to receive what its commands consume. Used on the event loop.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage(
    "Design",
    "CA1001",
    Justification = "A token source without a timer or a wait handle holds no resources."
)]
internal sealed class ClientPresence
{
    /// <summary>
    /// A client such as <c>nc</c> closes its sending side and still reads the replies. The server cannot tell that from a full
    /// close, so it assumes the latter only once a request has waited long enough for a client to time out.
    /// </summary>
    private static readonly TimeSpan HalfCloseGrace = TimeSpan.FromMilliseconds(500);

    private readonly TaskCompletionSource _gone = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _disconnected = new();
    private readonly Func<bool> _isEnding;
    private readonly TimeProvider _time;
    private long _waitingSince;
    private bool _readsNoReplies;

    /// <param name="isEnding">See <see cref="Transport.Clients.IClientLink.IsEnding"/>.</param>
    public ClientPresence(Func<bool> isEnding, TimeProvider time)
    {
        (_isEnding, _time) = (isEnding, time);
        OfPipeline = new(HasStoppedReading, IsBlocked: false, _disconnected.Token);
        OfBlockingCommand = new(HasEndedInput, IsBlocked: true, _disconnected.Token);
    }

    /// <summary>Completes when the client has closed its side of the connection, or was dismissed. Any thread may read it.</summary>
    public Task Gone => _gone.Task;

    public Requester OfPipeline { get; }

    /// <summary>As in Redis, a blocking command ends with its client's input.</summary>
    public Requester OfBlockingCommand { get; }

    /// <summary>
    /// The kernel accepts connections while the node is stalled, so a client that times out and reconnects leaves one request in
    /// each. Their time in the kernel counts as waiting.
    /// </summary>
    /// <param name="ageOfEndedInput">See <see cref="Transport.Clients.IClientLink.AgeOfEndedInput"/>.</param>
    public void Arrive(TimeSpan? ageOfEndedInput) => _readsNoReplies |= ageOfEndedInput >= HalfCloseGrace;

    /// <summary>The pipeline has begun to wait for a primary.</summary>
    public void BeginWait() => _waitingSince = _time.GetTimestamp();

    /// <param name="isClosed">No reply can be sent any more.</param>
    public void Depart(bool isClosed = false)
    {
        _readsNoReplies |= isClosed;
        if (_gone.TrySetResult())
            _disconnected.Cancel();
    }

    private bool HasStoppedReading() =>
        _readsNoReplies =
            _readsNoReplies || (Gone.IsCompleted && _time.GetElapsedTime(_waitingSince) >= HalfCloseGrace);

    /// <summary>A node that was stalled finds a request and the end of its connection together, and has read only the request so far.</summary>
    private bool HasEndedInput()
    {
        if (!Gone.IsCompleted && _isEnding())
            Depart();
        return Gone.IsCompleted;
    }
}
