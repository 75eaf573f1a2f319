using System.Diagnostics;
using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Core.Views;

namespace Failover.Core.Routing;

/// <summary>
/// Brings every request to the primary, wherever it is, and holds it while there is none. A write keeps its session
/// through every attempt, so a retry is safe. Each attempt carries the request's deadline, after which no primary executes it.
/// </summary>
/// <remarks>
/// Reads no clock and does no I/O: the owner passes the current instant in and carries out the effects in the order they were added.
/// Exactly one owner drives an instance.
/// </remarks>
/// <param name="self">This node.</param>
/// <param name="incarnation">The run of its process: sessions of another one are another's.</param>
/// <param name="isMet">Whether there is a way to a node.</param>
/// <param name="reached">How far a partition's log is known to have come; null if nothing was heard of it.</param>
internal sealed class Router(
    NodeId self,
    Incarnation incarnation,
    Func<NodeId, bool> isMet,
    Func<PartitionId, Position?> reached
)
{
    /// <summary>How often all requests are looked through.</summary>
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// How soon a request is sent again that a primary-to-be was not ready for: the view that makes it one is on its way
    /// to it, most likely. Twice as long each time, so that a node without a primary is not asked without pause.
    /// </summary>
    private static readonly TimeSpan LookSoonIn = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan LookLaterIn = TimeSpan.FromMilliseconds(16);

    /// <summary>
    /// After how long an unanswered request is sent again: it or its answer may have been lost. A large one gets as much more for each
    /// MiB: it travels to the primary and on to the standbys, maybe behind others, and each time it is sent it does so anew.
    /// </summary>
    private static readonly TimeSpan SendAgainAfter = TimeSpan.FromSeconds(1);

    /// <summary>The '@' keeps it apart from clients that name themselves.</summary>
    private readonly Bytes _client = $"@{self}-{incarnation}";
    private readonly Dictionary<long, Errand> _errands = [];
    private readonly Queue<long> _oldestWrites = new();
    private FormationState? _state;
    private TimeSpan _lookIn = LookSoonIn;
    private Instant? _lookAt;
    private Instant? _lookSoonAt;
    private long _ids;

    internal PeerClocks Clocks { get; init; } = new(_ => null);

    /// <summary>When <see cref="Step"/> must next be called with <see cref="RouterInput.DeadlineReached"/>; null while nothing waits.</summary>
    public Instant? NextDeadline => Instant.Earliest(_lookAt, _lookSoonAt);

    /// <summary>All that are not answered yet.</summary>
    public IReadOnlyCollection<Errand> Errands => _errands.Values;

    public bool Awaits(long id) => _errands.ContainsKey(id);

    public void Step(RouterInput input, Instant now, ICollection<RouterEffect> effects)
    {
        switch (input)
        {
            case RouterInput.Submitted submitted:
                OnSubmitted(submitted.Errand, now, effects);
                break;
            case RouterInput.Answered answered:
                OnAnswered(answered, now, effects);
                break;
            case RouterInput.PartCame part:
                OnPart(part, now, effects);
                break;
            case RouterInput.ClientDisconnected { Errand: var errand }:
                if (Awaits(errand.Id) && TryAbandon(errand))
                    Send(errand, now, effects);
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

    private void OnSubmitted(Errand errand, Instant now, ICollection<RouterEffect> effects)
    {
        errand.Id = ++_ids;
        errand.Deadline = now + errand.Patience;
        if (errand is { Kind: ErrandKind.Write, Stamp: null })
        {
            _oldestWrites.Enqueue(errand.Id);
            errand.Stamp = new SessionStamp(_client, errand.Id, OldestWrite(errand.Id));
        }

        _errands.Add(errand.Id, errand);
        _lookAt ??= now + LookEvery;
        Send(errand, now, effects);
    }

    /// <summary>No request of this router below this one waits any more: its answers need not be kept.</summary>
    private long OldestWrite(long newest)
    {
        while (_oldestWrites.Peek() != newest && !_errands.ContainsKey(_oldestWrites.Peek()))
            _oldestWrites.Dequeue();
        return _oldestWrites.Peek();
    }

    private void Send(Errand errand, Instant now, ICollection<RouterEffect> effects)
    {
        errand.Waits = true;
        var view = _state?.ViewOf(errand.Partition);
        var node = errand.Kind == ErrandKind.Switchover ? view?.Primary.Node : errand.Node ?? view?.Primary.Node;
        TryAbandon(errand);
        if (errand is { IsAbandoned: true, NeedsClient: true } && !MayBeQueued(errand, view))
        {
            End(errand, new RoutedAnswer.TimedOut("the client has disconnected"), effects);
            return;
        }

        if (node is not { } to || !isMet(to))
            return;
        if (errand.Asked is not null)
            Renumber(errand);
        else if (!SaysSince(errand, now))
            return;
        errand.Waits = false;
        errand.Asked = (to, now, view?.Epoch ?? default);
        errand.HasOverlappingAttempts = errand.Unanswered > 0 || errand.Failure is not null;
        errand.Unanswered++;
        errand.AttemptDeadline =
            to == self ? new RequestDeadline(incarnation, errand.Deadline) : Clocks.Translate(to, errand.Deadline, now);
        effects.Add(new RouterEffect.Ask(to, errand));
    }

    /// <returns>Whether the client has left since the last call. The primary learns that from the next attempt.</returns>
    private static bool TryAbandon(Errand errand) =>
        !errand.IsAbandoned && (errand.IsAbandoned = errand.HasClientLeft());

    /// <summary>Whether the current primary may still execute an earlier attempt.</summary>
    private static bool MayBeQueued(Errand errand, View? view) =>
        errand is { Kind: ErrandKind.Write, Asked: { } asked } && asked.Epoch == view?.Epoch && errand.Unanswered > 0;

    /// <summary>
    /// A write carries how far the log had come before it was sent for the first time. A node that has just started waits for
    /// the first word of that: with nothing to say, it would be taken for the retry of a request that is forgotten.
    /// </summary>
    /// <returns>False while it is better to wait.</returns>
    private bool SaysSince(Errand errand, Instant now)
    {
        if (errand.Stamp is not { Since: null } stamp)
            return true;
        var since = reached(errand.Partition);
        if (since is null && now < errand.Deadline - errand.Patience + SendAgainAfter)
            return false;
        errand.Stamp = stamp with { Since = since ?? Position.Zero };
        return true;
    }

    /// <summary>
    /// A map is asked for anew under a number of its own: parts for an earlier attempt may still be under way, and are
    /// of another instant.
    /// </summary>
    private void Renumber(Errand errand)
    {
        if (errand.Kind != ErrandKind.Map && !errand.IsLarge)
            return;
        _errands.Remove(errand.Id);
        errand.Id = ++_ids;
        errand.Parts.Clear();
        _errands.Add(errand.Id, errand);
    }

    private void OnPart(RouterInput.PartCame part, Instant now, ICollection<RouterEffect> effects)
    {
        if (!_errands.TryGetValue(part.Id, out var errand) || errand.Asked is not { } asked)
            return;

        // Earlier attempts at a read share its ID, so their parts could mix. It starts over under a new one.
        if (errand is { Kind: ErrandKind.Read, IsLarge: false })
        {
            errand.IsLarge = true;
            Send(errand, now, effects);
            return;
        }

        errand.Asked = asked with { At = now };
        errand.Parts.Add(part);
        if (!part.IsLast)
            return;
        var map = new RoutedAnswer.Map([.. errand.Parts.Select(p => p.Entries)])
        {
            Chunks = [.. errand.Parts.Select(p => p.Chunk)],
        };
        errand.Parts.Clear();
        End(errand, map, effects);
    }

    private void OnAnswered(RouterInput.Answered answered, Instant now, ICollection<RouterEffect> effects)
    {
        if (!_errands.TryGetValue(answered.Id, out var errand))
            return;
        errand.Unanswered = Math.Max(0, errand.Unanswered - 1);
        if (answered.Outcome is RequestOutcome.Expired expired)
        {
            // The deadline was translated with a margin, or for another process. The next attempt uses this reading.
            Clocks.Add(expired.Node, new ClockSample(expired.Run, expired.Now, now), now);
        }
        else if (answered.Outcome is not RequestOutcome.NotPrimary)
        {
            if (MayOvertake(errand, answered.Outcome))
                errand.Failure = answered.Outcome;
            else
                End(errand, Conclude(errand, answered.Outcome), effects);
            return;
        }
        else
        {
            errand.MayBeLogged = true;
        }

        // Held until the view changes or the next look: the node that was asked does not lead, or not yet.
        errand.Waits = true;
        if (_lookSoonAt is not null)
            return;
        _lookSoonAt = now + _lookIn;
        _lookIn = _lookIn * 2 < LookLaterIn ? _lookIn * 2 : LookLaterIn;
    }

    /// <summary>
    /// A retry can fail while the first attempt succeeds: the queue may be full by now, or the reply too large for the session
    /// table. So a write fails only when all its attempts are answered, or when its deadline has passed.
    /// </summary>
    private static bool MayOvertake(Errand errand, RequestOutcome outcome) =>
        errand is { Kind: ErrandKind.Write, Unanswered: > 0 }
        && outcome is RequestOutcome.Refused or RequestOutcome.Written { Result: CommandResult.SessionExpired }
        && !Mutant.RetryOvertakes;

    /// <summary>A refusal tells the caller that nothing happened, so it is passed on only if that holds for every attempt.</summary>
    private RoutedAnswer Conclude(Errand errand, RequestOutcome outcome) =>
        errand.Kind == ErrandKind.Write
        && outcome is RequestOutcome.Refused refused
        && !CoversAllAttempts(errand, refused.Kind)
        && !Mutant.TrustAnyRefusal
            ? new RoutedAnswer.TimedOut($"the write may have been applied; one attempt was refused: {refused.Reason}")
            : new RoutedAnswer.Outcome(outcome);

    /// <remarks>
    /// A primary finds a conflict or a full store only after it has searched its sessions, so no
    /// earlier attempt is in its log. A conflict is also permanent. All other refusals precede that search.
    /// </remarks>
    private bool CoversAllAttempts(Errand errand, RefusalKind kind) =>
        (errand.Unanswered == 0 && !errand.MayBeLogged)
        || kind switch
        {
            RefusalKind.Conflict => true,
            RefusalKind.Full => errand.Unanswered == 0 && !errand.HasOverlappingAttempts,
            _ => false,
        };

    private void End(Errand errand, RoutedAnswer answer, ICollection<RouterEffect> effects)
    {
        _errands.Remove(errand.Id);
        if (_errands.Count == 0)
            _lookAt = null;
        effects.Add(new RouterEffect.End(errand, answer));
    }

    private void OnLearned(FormationState state, Instant now, ICollection<RouterEffect> effects)
    {
        if (_state is { } known && known.Version >= state.Version)
            return;
        _state = state;
        _lookIn = LookSoonIn;
        _lookSoonAt = null;
        foreach (var errand in _errands.Values.ToArray())
        {
            if (IsForOneNode(errand) || state.ViewOf(errand.Partition) is not { } view)
                continue;
            if (errand.IsDoneIn(view))
                End(
                    errand,
                    new RoutedAnswer.Outcome(new RequestOutcome.SwitchedOver(view.Epoch, view.Primary.Node)),
                    effects
                );
            else if (errand.Waits || errand.Asked?.Epoch < view.Epoch)
                Send(errand, now, effects);
        }
    }

    private static bool IsForOneNode(Errand errand) => errand is { Kind: not ErrandKind.Switchover, Node: not null };

    private void OnDeadline(Instant now, ICollection<RouterEffect> effects)
    {
        if (NextDeadline > now)
            return;
        _lookSoonAt = null;
        foreach (var errand in _errands.Values.ToArray())
        {
            if (now >= errand.Deadline)
                End(
                    errand,
                    errand.Failure is { } failure
                        ? Conclude(errand, failure)
                        : new RoutedAnswer.TimedOut(WhyNot(errand)),
                    effects
                );
            else if (
                errand.Waits
                || TryAbandon(errand)
                || (now - errand.Asked?.At >= SendAgainAfter * (1 + (errand.Size >> 20)) && errand.MayBeRepeated)
            )
                Send(errand, now, effects);
        }

        _lookAt = _errands.Count > 0 ? now + LookEvery : null;
    }

    private string WhyNot(Errand errand)
    {
        if (IsForOneNode(errand))
            return $"{errand.Node} did not respond in time";
        return _state?.ViewOf(errand.Partition) is { } view
            ? $"the primary of partition {errand.Partition}, {view.Primary.Node} in epoch {view.Epoch}, did not respond in time"
            : "the formation state could not be read in time";
    }
}
