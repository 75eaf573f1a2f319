using static Failover.Core.Application.ApplicationStep;

namespace Failover.Core.Application;

/// <summary>
/// Decides the steps of each run that <see cref="RoleReconciler"/> starts for the operator's application: whether this node's server
/// may be promoted, which standbys its writes wait for, and who is in the <see cref="EligibleSet"/>.
/// </summary>
/// <remarks>
/// <para>
/// One invariant protects acknowledged writes: a server that accepts writes waits for every other member of the set. So a member is
/// promoted with all others as its synchronous standbys, a standby leaves the set before the primary stops waiting for it, and it joins
/// after the primary has begun to. A promotion then blocks the former primary, whose node cannot change the set any more.
/// </para>
/// <para>
/// A pure state machine with one owner, who executes each step and passes its result to <see cref="Continue"/>. A run may be abandoned
/// at any step. A handler that prints no report gets one call per run.
/// </para>
/// </remarks>
internal sealed class ApplicationReplication(NodeId self)
{
    /// <summary>Standbys that writes wait for, but that are not in the set yet, each with the position that it must reach first.</summary>
    private readonly SortedDictionary<NodeId, long> _joining = [];
    private IEnumerator<ApplicationStep>? _run;
    private StepResult _result = new(Failure: null);
    private HandlerReport? _server;
    private EligibleSet? _set;
    private Epoch _term;
    private TermState _state;

    /// <summary>The primary's position at the end of the previous run.</summary>
    private long? _earlier;

    /// <summary>A write has begun whose outcome is unknown.</summary>
    private bool _isUncertain;
    private NodeId? _primary;

    /// <summary>The server has not reached its role since the primary changed. A pause lets that finish.</summary>
    private bool _isChanging;
    private bool _wantsCopy;
    private bool _shouldRun = true;

    /// <summary>Null if the handler prints no report.</summary>
    public ApplicationReport? Report => _server is null ? null : new(_server, _set, _term, _state);

    /// <summary>The server is stopped, and the handler was not asked to start it. A failing health check then means nothing.</summary>
    public bool IsLeftStopped => !_shouldRun && _server is { Role: ServerRole.Stopped };

    private EligibleSet Set => _set ?? EligibleSet.Absent;

    public ApplicationStep Begin(DesiredRole desired, RunConditions conditions)
    {
        // A node that starts during a pause does not know of any change in progress.
        if (desired.Primary is { } primary && primary != _primary)
            (_isChanging, _primary, _wantsCopy) = (_primary is not null || !conditions.IsPaused, primary, false);
        _wantsCopy |= conditions.WantsCopy;
        var isHandsOff = conditions.IsPaused && !_isChanging && !_wantsCopy;
        _run = (
            desired.Role == ApplicationRole.Primary
                ? AsPrimary(desired.Epoch, isHandsOff)
                : AsStandby(desired, conditions, isHandsOff)
        ).GetEnumerator();
        return Next(_run);
    }

    public ApplicationStep Continue(StepResult result)
    {
        var run = _run ?? throw new InvalidOperationException("No run has begun.");
        (_result, _set) = (result, result.Set ?? _set);
        if (run.Current is Write)
            _isUncertain &= result.Failure is not null;
        // A handler that fails may not get to its report. One that succeeds without any does not report at all.
        if (run.Current is Call)
            _server = result.Report
                ?? (result.Failure is null || _server is null ? null : new HandlerReport(ServerRole.Stopped));
        return Next(run);
    }

    /// <summary>A run ends with the result of its last step, unless it says otherwise.</summary>
    private ApplicationStep Next(IEnumerator<ApplicationStep> run) =>
        run.MoveNext() ? run.Current : new End(_result.Failure);

    private IEnumerable<ApplicationStep> AsStandby(DesiredRole desired, RunConditions conditions, bool isHandsOff)
    {
        // The failsafe mode: while no successor is known, a primary may continue, because a successor's promotion would block it.
        if (desired.Primary is null && !isHandsOff && !conditions.NeedsLease && IsFollowedByAll())
        {
            yield return new Call(ApplicationRole.Primary, HandlerAction.Observe, []);
            if (_result.Failure is null && IsFollowedByAll())
                yield break;
        }

        if (!isHandsOff)
            EndTerm();
        // The next primary waits for a demotion, so that does not wait for the store.
        if (desired.Primary is not null && _server is { Role: not ServerRole.Primary })
            yield return new Read();

        // Following may discard writes, so it needs a primary that has all of them.
        var mayFollow = conditions.PrimaryServes && Set.IsLedBy(desired.Primary, desired.Epoch);
        var action =
            isHandsOff ? HandlerAction.Observe
            : !mayFollow && !Mutant.FollowAnyPrimary ? HandlerAction.Demote
            : _wantsCopy ? HandlerAction.Reinit
            : HandlerAction.Follow;
        _wantsCopy &= action != HandlerAction.Reinit;
        _shouldRun = action is HandlerAction.Follow or HandlerAction.Reinit;
        yield return new Call(ApplicationRole.Standby, action, []);
        if (action != HandlerAction.Follow)
            yield break;
        // A pause that begins after this call has nothing to finish, even if the server has not caught up.
        var isStandby = _server is { Role: ServerRole.Standby };
        _isChanging &= conditions.IsPaused && !isStandby;
        if (isStandby && Set.Allows(self))
            (_term, _state) = (Epoch.None, TermState.None);
    }

    private bool IsFollowedByAll() =>
        Report is { Serves: true, Server: { IsSynchronous: true } server }
        && Set.Standbys.All(node => server.PositionOf(node) is not null);

    private void EndTerm() =>
        _state = _state switch
        {
            TermState.Serving => TermState.HandedOver,
            TermState.Promoting => TermState.Failed,
            _ => _state,
        };

    private IEnumerable<ApplicationStep> AsPrimary(Epoch epoch, bool isHandsOff)
    {
        if (_server is null)
        {
            yield return new Call(ApplicationRole.Primary, HandlerAction.Observe, []);
            if (_server is null)
                yield break;
        }

        if (_term != epoch)
        {
            (_term, _state, _earlier) = (epoch, _state == TermState.Serving ? _state : TermState.Promoting, null);
            _joining.Clear();
        }

        yield return new Read();
        if (_result.Failure is not null)
        {
            // A serving primary needs the store only to change the set.
            if (_state == TermState.Serving)
                yield return new Call(ApplicationRole.Primary, HandlerAction.Observe, []);
            yield break;
        }

        var isAllowed = (Set.Allows(self) && Set.Epoch <= epoch) || Mutant.PromoteIneligible;
        foreach (var step in isAllowed ? Lead(isHandsOff) : Refuse(isHandsOff))
            yield return step;
    }

    private IEnumerable<ApplicationStep> Refuse(bool isHandsOff)
    {
        (_state, _shouldRun) = (TermState.Refused, false);
        yield return new Call(ApplicationRole.Standby, isHandsOff ? HandlerAction.Observe : HandlerAction.Demote, []);
        yield return new End($"only the application on {ListFormatting.List(Set.Nodes)} has every acknowledged write");
    }

    private IEnumerable<ApplicationStep> Lead(bool isHandsOff)
    {
        // The first primary excludes all others from the set, so it must have the data.
        if (Set.IsAbsent)
        {
            yield return new Call(ApplicationRole.Primary, HandlerAction.Observe, []);
            if (_result.Failure is not null || _server is not { IsPromotable: true })
            {
                yield return Fail(_result.Failure ?? "the application has no data to serve");
                yield break;
            }
        }

        // The new version fences the former primary's node, and a write of this node that is still in flight.
        if (_isUncertain || !Set.IsLedBy(self, _term))
        {
            yield return Store(Mutant.ShrinkBeforeServing ? [] : Set.Nodes.Remove(self));
            if (_result.Failure is not null)
                yield break;
        }

        _shouldRun = !isHandsOff;
        var awaited = Awaited();
        var action = isHandsOff ? HandlerAction.Sync : HandlerAction.Promote;
        yield return new Call(ApplicationRole.Primary, action, Mutant.PromoteAlone ? [] : awaited);
        if (Leading() is not { } server)
        {
            yield return Fail(_result.Failure ?? (isHandsOff ? null : "the handler does not report the role primary"));
            yield break;
        }

        foreach (var step in UpdateStandbys(server, awaited))
            yield return step;
    }

    private IEnumerable<ApplicationStep> UpdateStandbys(HandlerReport server, ImmutableArray<NodeId> awaited)
    {
        foreach (var gone in _joining.Keys.Where(node => server.PositionOf(node) is null).ToArray())
            _joining.Remove(gone);
        // A synchronous standby has every acknowledged write, however far behind it is.
        ImmutableArray<NodeId> kept =
        [
            .. Set.Standbys.Where(node =>
                server.PositionOf(node) is { } position && (server.IsSynchronous || !(position < _earlier))
            ),
        ];
        if (Mutant.UnwaitBeforeLeaving && !kept.SequenceEqual(Set.Standbys))
            yield return new Call(ApplicationRole.Primary, HandlerAction.Sync, kept);
        if (Admit(server, kept) is { } change)
        {
            yield return change;
            if (_result.Failure is not null)
                yield break;
        }

        // Waiting for a standby that is far behind, or that has diverged and only connects briefly, would stall the writes.
        var arrivals = server
            .Standbys.Where(s => s.Position >= _earlier)
            .Select(s => s.Node)
            .Except(Awaited())
            .ToArray();
        ImmutableArray<NodeId> next = [.. Awaited().Concat(arrivals).Order()];
        if (!next.SequenceEqual(awaited))
        {
            yield return new Call(ApplicationRole.Primary, HandlerAction.Sync, next);
            if (Leading() is not { Position: { } written } synced)
            {
                yield return Fail(_result.Failure ?? "the handler does not report a primary's position");
                yield break;
            }

            // Writes beyond this position wait for the arrivals. Earlier ones may not have.
            foreach (var node in arrivals)
                _joining[node] = Mutant.JoinBeforeCatchUp ? 0 : written;
            server = synced;
        }

        (_state, _isChanging, _earlier) = (TermState.Serving, false, server.Position);
        if (Admit(server, [.. Set.Standbys]) is { } admission)
            yield return admission;
    }

    /// <returns>The write that stores these standbys, and those that have caught up; null if the set already has exactly them.</returns>
    private Write? Admit(HandlerReport server, ImmutableArray<NodeId> kept)
    {
        var ready = _joining
            .Where(join => server.PositionOf(join.Key) >= join.Value)
            .Select(join => join.Key)
            .ToArray();
        foreach (var node in ready)
            _joining.Remove(node);
        return kept.Union(ready).ToArray() is var next && next.SequenceEqual(Set.Standbys) ? null : Store(next);
    }

    private Write Store(IEnumerable<NodeId> standbys)
    {
        _isUncertain = !Mutant.ForgetPendingWrite;
        return new Write(new EligibleSet(_term, [self, .. standbys], Set.Version));
    }

    private ImmutableArray<NodeId> Awaited() => [.. Set.Standbys.Union(_joining.Keys).Order()];

    private HandlerReport? Leading() =>
        _result is { Failure: null, Report: { Role: ServerRole.Primary } up } ? up : null;

    /// <summary>The set stays as it is, so that any other member can take over.</summary>
    private End Fail(string? failure)
    {
        _joining.Clear();
        if (Report is not { Serves: true })
        {
            _earlier = null;
            _state =
                _server is { IsPromotable: false } ? TermState.Refused
                : _state is TermState.Serving or TermState.Lost ? TermState.Lost
                : TermState.Failed;
        }

        return new End(failure);
    }
}
