using System.Diagnostics;
using Failover.Core.Consensus;
using Failover.Core.Replication;
using Failover.Core.Store;

namespace Failover.Core.Routing;

/// <summary>
/// Routes each request to the primary, and holds it while there is none. A write keeps its session across attempts, so a retry is safe.
/// Each attempt carries the request's deadline, after which no primary executes it.
/// </summary>
/// <remarks>A pure state machine: a single owner drives it, passes in the current time, and executes its effects in order.</remarks>
/// <param name="self">This node.</param>
/// <param name="incarnation">Separates this process's sessions from those of earlier processes.</param>
/// <param name="isMet">Whether a node is an admitted peer, or this node.</param>
/// <param name="reached">A partition's highest known log position; null if none is known.</param>
internal sealed class Router(
    NodeId self,
    Incarnation incarnation,
    Func<NodeId, bool> isMet,
    Func<PartitionId, Position?> reached
)
{
    /// <summary>How often all pending requests are scanned.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The first retry delay after "not primary": the view that promotes the node is probably in flight. The delay doubles, so that a
    /// partition without a primary is not polled in a tight loop.
    /// </summary>
    private static readonly TimeSpan LookSoonIn = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan LookLaterIn = TimeSpan.FromMilliseconds(16);

    /// <summary>
    /// When an unanswered request is retried, since it or its reply may have been lost. Each MiB adds the same time again: a large
    /// request travels to the primary and on to the standbys, possibly behind others, and every retry repeats that.
    /// </summary>
    private static readonly TimeSpan SendAgainAfter = TimeSpan.FromSeconds(1);

    /// <summary>The '@' prevents collisions with IDs that clients choose.</summary>
    private readonly Bytes _client = $"@{self}-{incarnation}";
    private readonly Dictionary<long, PendingRequest> _pendingRequests = [];
    private readonly Queue<long> _oldestWrites = new();
    private FormationState? _state;
    private TimeSpan _lookIn = LookSoonIn;
    private Instant? _lookAt;
    private Instant? _lookSoonAt;
    private long _ids;

    internal PeerClocks Clocks { get; init; } = new(_ => null);

    /// <summary>When <see cref="Step"/> must next be called with <see cref="RouterInput.DeadlineReached"/>; null if idle.</summary>
    public Instant? NextDeadline => Instant.Earliest(_lookAt, _lookSoonAt);

    public IReadOnlyCollection<PendingRequest> PendingRequests => _pendingRequests.Values;

    public bool Awaits(long id) => _pendingRequests.ContainsKey(id);

    public PendingRequest? Find(long id) => _pendingRequests.GetValueOrDefault(id);

    public void Step(RouterInput input, Instant now, ICollection<RouterEffect> effects)
    {
        switch (input)
        {
            case RouterInput.Submitted submitted:
                OnSubmitted(submitted.Request, now, effects);
                break;
            case RouterInput.Answered answered:
                OnAnswered(answered, now, effects);
                break;
            case RouterInput.PartReceived part:
                OnPart(part, now, effects);
                break;
            case RouterInput.ClientDisconnected { Request: var request }:
                if (Awaits(request.Id) && TryAbandon(request))
                    Send(request, now, effects);
                break;
            case RouterInput.Learned learned:
                OnLearned(learned.State, now, effects);
                break;
            case RouterInput.DeadlineReached:
                OnDeadline(now, effects);
                break;
            default:
                throw new UnreachableException($"Unhandled input: {input}");
        }
    }

    private void OnSubmitted(PendingRequest request, Instant now, ICollection<RouterEffect> effects)
    {
        request.Id = ++_ids;
        request.Deadline = now + request.Timeout;
        if (request is { Kind: RequestKind.Write, Stamp: null })
        {
            _oldestWrites.Enqueue(request.Id);
            request.Stamp = new SessionStamp(_client, request.Id, OldestWrite(request.Id));
        }

        _pendingRequests.Add(request.Id, request);
        _lookAt ??= now + PollInterval;
        Send(request, now, effects);
    }

    /// <summary>The lowest pending write ID. The primary may discard the replies to earlier ones.</summary>
    private long OldestWrite(long newest)
    {
        while (_oldestWrites.Peek() != newest && !_pendingRequests.ContainsKey(_oldestWrites.Peek()))
            _oldestWrites.Dequeue();
        return _oldestWrites.Peek();
    }

    private void Send(PendingRequest request, Instant now, ICollection<RouterEffect> effects)
    {
        request.Waits = true;
        var view = _state?.ViewOf(request.Partition);
        var node = request.Kind == RequestKind.Switchover ? view?.Primary.Node : request.Node ?? view?.Primary.Node;
        TryAbandon(request);
        if (request is { IsAbandoned: true, NeedsClient: true } && !MayBeQueued(request, view))
        {
            End(request, new RoutingResult.TimedOut("the client has disconnected"), effects);
            return;
        }

        if (node is not { } to || !isMet(to))
            return;
        if (request.Asked is not null)
            Renumber(request);
        else if (!SaysSince(request, now))
            return;
        request.Waits = false;
        request.Asked = (to, now, view?.Epoch ?? default);
        request.HasOverlappingAttempts = request.Unanswered > 0 || request.Failure is not null;
        request.Unanswered++;
        request.AttemptDeadline =
            to == self
                ? new RequestDeadline(incarnation, request.Deadline)
                : Clocks.Translate(to, request.Deadline, now);
        effects.Add(new RouterEffect.Ask(to, request));
    }

    /// <returns>Whether the client has left since the last call. The primary learns that from the next attempt.</returns>
    private static bool TryAbandon(PendingRequest request) =>
        !request.IsAbandoned && (request.IsAbandoned = request.HasClientLeft());

    /// <summary>Whether the current primary may still execute an earlier attempt.</summary>
    private static bool MayBeQueued(PendingRequest request, View? view) =>
        request is { Kind: RequestKind.Write, Asked: { } asked }
        && asked.Epoch == view?.Epoch
        && request.Unanswered > 0;

    /// <summary>
    /// Stamps a write with the log position before its first attempt. A node that has just started waits briefly to learn one: without
    /// it, the write would look like a retry from an evicted session.
    /// </summary>
    /// <returns>False if the write should wait.</returns>
    private bool SaysSince(PendingRequest request, Instant now)
    {
        if (request.Stamp is not { Since: null } stamp)
            return true;
        var since = reached(request.Partition);
        if (since is null && now < request.Deadline - request.Timeout + SendAgainAfter)
            return false;
        request.Stamp = stamp with { Since = since ?? Position.Zero };
        return true;
    }

    /// <summary>
    /// A multi-part read is retried under a new ID: parts of an earlier attempt may still be in flight, and belong to another snapshot.
    /// </summary>
    private void Renumber(PendingRequest request)
    {
        if (request.Kind != RequestKind.Map && !request.IsLarge)
            return;
        _pendingRequests.Remove(request.Id);
        request.Id = ++_ids;
        request.Parts.Clear();
        _pendingRequests.Add(request.Id, request);
    }

    private void OnPart(RouterInput.PartReceived part, Instant now, ICollection<RouterEffect> effects)
    {
        if (!_pendingRequests.TryGetValue(part.Id, out var request) || request.Asked is not { } asked)
            return;

        // Earlier attempts at a read share its ID, so their parts could mix. It starts over under a new one.
        if (request is { Kind: RequestKind.Read, IsLarge: false })
        {
            request.IsLarge = true;
            Send(request, now, effects);
            return;
        }

        request.Asked = asked with { At = now };
        request.Parts.Add(part);
        if (!part.IsLast)
            return;
        var map = new RoutingResult.Map([.. request.Parts.Select(p => p.Entries)])
        {
            Chunks = [.. request.Parts.Select(p => p.Chunk)],
        };
        request.Parts.Clear();
        End(request, map, effects);
    }

    private void OnAnswered(RouterInput.Answered answered, Instant now, ICollection<RouterEffect> effects)
    {
        if (!_pendingRequests.TryGetValue(answered.Id, out var request))
            return;
        request.Unanswered = Math.Max(0, request.Unanswered - 1);
        if (answered.Outcome is RequestOutcome.Expired expired)
        {
            // The deadline was translated with a margin, or for another process. The next attempt uses this reading.
            Clocks.Add(expired.Node, new ClockSample(expired.Run, expired.Now, now), now);
        }
        else if (answered.Outcome is not RequestOutcome.NotPrimary)
        {
            if (MayOvertake(request, answered.Outcome))
                request.Failure = answered.Outcome;
            else
                End(request, Conclude(request, answered.Outcome), effects);
            return;
        }
        else
        {
            request.MayBeLogged = true;
        }

        // The node is not primary, or not yet. Hold the request until the view changes or the retry timer fires.
        request.Waits = true;
        if (_lookSoonAt is not null)
            return;
        _lookSoonAt = now + _lookIn;
        _lookIn = _lookIn * 2 < LookLaterIn ? _lookIn * 2 : LookLaterIn;
    }

    /// <summary>
    /// A retry can fail while the first attempt succeeds: the queue may be full by now, or the reply too large for the session
    /// table. So a write fails only when all its attempts are answered, or when its deadline has passed.
    /// </summary>
    private static bool MayOvertake(PendingRequest request, RequestOutcome outcome) =>
        request is { Kind: RequestKind.Write, Unanswered: > 0 }
        && outcome is RequestOutcome.Refused or RequestOutcome.Written { Result: CommandResult.SessionExpired }
        && !Mutant.RetryOvertakes;

    /// <summary>A refusal tells the caller that nothing happened, so it is passed on only if that holds for every attempt.</summary>
    private static RoutingResult Conclude(PendingRequest request, RequestOutcome outcome) =>
        request.Kind == RequestKind.Write
        && outcome is RequestOutcome.Refused refused
        && !CoversAllAttempts(request, refused.Kind)
        && !Mutant.TrustAnyRefusal
            ? new RoutingResult.TimedOut($"the write may have been applied; one attempt was refused: {refused.Reason}")
            : new RoutingResult.Outcome(outcome);

    /// <remarks>
    /// A primary detects a conflict or a full store only after the session lookup, so no earlier attempt is in its log. A conflict is
    /// also permanent. All other refusals precede that lookup.
    /// </remarks>
    private static bool CoversAllAttempts(PendingRequest request, RefusalKind kind) =>
        (request.Unanswered == 0 && !request.MayBeLogged)
        || kind switch
        {
            RefusalKind.Conflict => true,
            RefusalKind.Full => request.Unanswered == 0 && !request.HasOverlappingAttempts,
            _ => false,
        };

    private void End(PendingRequest request, RoutingResult answer, ICollection<RouterEffect> effects)
    {
        _pendingRequests.Remove(request.Id);
        if (_pendingRequests.Count == 0)
            _lookAt = null;
        effects.Add(new RouterEffect.End(request, answer));
    }

    private void OnLearned(FormationState state, Instant now, ICollection<RouterEffect> effects)
    {
        if (_state is { } known && known.Version >= state.Version)
            return;
        _state = state;
        _lookIn = LookSoonIn;
        _lookSoonAt = null;
        foreach (var request in _pendingRequests.Values.ToArray())
        {
            if (IsForOneNode(request) || state.ViewOf(request.Partition) is not { } view)
                continue;
            if (request.IsDoneIn(view))
                End(
                    request,
                    new RoutingResult.Outcome(new RequestOutcome.SwitchedOver(view.Epoch, view.Primary.Node)),
                    effects
                );
            else if (request.Waits || request.Asked?.Epoch < view.Epoch)
                Send(request, now, effects);
        }
    }

    private static bool IsForOneNode(PendingRequest request) =>
        request is { Kind: not RequestKind.Switchover, Node: not null };

    private void OnDeadline(Instant now, ICollection<RouterEffect> effects)
    {
        if (NextDeadline > now)
            return;
        _lookSoonAt = null;
        foreach (var request in _pendingRequests.Values.ToArray())
        {
            if (now >= request.Deadline)
                End(
                    request,
                    request.Failure is { } failure
                        ? Conclude(request, failure)
                        : new RoutingResult.TimedOut(WhyNot(request)),
                    effects
                );
            else if (
                request.Waits
                || TryAbandon(request)
                || (now - request.Asked?.At >= SendAgainAfter * (1 + (request.Size >> 20)) && request.MayBeRepeated)
            )
                Send(request, now, effects);
        }

        _lookAt = _pendingRequests.Count > 0 ? now + PollInterval : null;
    }

    private string WhyNot(PendingRequest request)
    {
        if (IsForOneNode(request))
            return $"{request.Node} did not respond in time";
        return _state?.ViewOf(request.Partition) is { } view
            ? $"the primary of partition {request.Partition}, {view.Primary.Node} in epoch {view.Epoch}, did not respond in time"
            : "the formation state could not be read in time";
    }
}
