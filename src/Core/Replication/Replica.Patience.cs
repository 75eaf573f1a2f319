using Failover.Core.Views;

namespace Failover.Core.Replication;

/// <summary>How long a primary waits for each of its followers, and what it does when one does not answer, or answers and takes nothing.</summary>
public sealed partial class Replica
{
    /// <summary>A primary whose entries wait for longer than this reports that it has stalled.</summary>
    private static readonly TimeSpan StallsAfter = TimeSpan.FromSeconds(1);

    /// <summary>The commit position while entries wait behind it, and since when they have.</summary>
    private (long Commit, Instant Since)? _waiting;

    /// <inheritdoc cref="Voting.StatusBoard.Allowance"/>
    internal TimeSpan Allowance { get; set; }

    /// <summary>
    /// The time that a timeout adds for each disk sync, measured on this node and including the sync in flight. A follower that is
    /// about as slow as its primary stays in sync: removing it would not make writes faster.
    /// </summary>
    internal TimeSpan SyncAllowance { get; set; }

    /// <summary>The same without the sync in flight, so that a disk that hangs does not postpone the report of its own stall.</summary>
    internal TimeSpan LastSyncAllowance { get; set; }

    private TimeSpan ReplyTimeout => _options.AskAfter + (Allowance * 2);

    private Instant? StallsAt => _waiting?.Since + StallsAfter + (Allowance * 2) + (LastSyncAllowance * 2);

    /// <summary>How often an idle follower is asked for a sign of life: a stuck one is found before a write needs it.</summary>
    private TimeSpan KeepAliveEvery => _options.ReplicaTimeout * 2;

    private void TrackProgress(Instant now)
    {
        if (!IsLeading || _commit == _log.Last.Sequence)
            _waiting = null;
        else if (_waiting?.Commit != _commit)
            _waiting = (_commit, now);
    }

    /// <summary>Nobody waits for a replica that stores a snapshot, and to give it up would make it begin again.</summary>
    private TimeSpan PatienceWith(Follower follower) =>
        follower is { Progress: Progress.Installing, Counts: false }
            ? _options.ReplicaTimeout * 20
            : _options.ReplicaTimeout + ((Allowance + SyncAllowance) * 4) + OnTheWay(follower);

    /// <summary>How long what was sent last may take to arrive.</summary>
    private static TimeSpan OnTheWay(Follower follower) =>
        follower.TimeFor(follower.UnderWay + (follower.Delivery?.UnderWay ?? 0));

    /// <summary>
    /// A follower may answer and still not take what it is sent: it cannot read it, or it asks for the same again and again. The
    /// others must not wait for it longer than for one that is silent.
    /// </summary>
    private bool IsStuck(Follower follower, Instant now) =>
        follower.Counts && follower.Match < follower.OwesThrough && now - follower.MovedAt >= PatienceWith(follower);

    private Instant? LeaderDeadline()
    {
        var next = Instant.Earliest(_handOver?.Deadline, NextExpiry);
        foreach (var follower in _followers.Values)
        {
            if (!follower.Removing && follower.Progress != Progress.Superseded)
                next = Instant.Earliest(
                    next,
                    follower.SentAt + (follower.Waiting ? AskAfter(follower) : KeepAliveEvery)
                );
            next = Instant.Earliest(next, PartDeadline(follower));
        }

        return next;
    }

    private void OnLeaderDeadline(Instant now, ICollection<ReplicaEffect> effects)
    {
        foreach (var follower in _followers.Values.ToArray())
        {
            if (PartDeadline(follower) <= now)
                OnPartLate(follower, now, effects);
            if (follower.Removing || follower.Progress == Progress.Superseded)
                continue;
            if (follower.Waiting && now - follower.SilentSince >= PatienceWith(follower))
                GiveUp(
                    follower,
                    $"{follower.Id.Node} did not respond for {PatienceWith(follower).TotalMilliseconds:0} ms",
                    effects
                );
            else if (IsStuck(follower, now))
                GiveUpStuck(follower, effects);
            else if (follower.Waiting && now >= follower.SentAt + AskAfter(follower))
                AskAgain(follower, now, effects);
            else if (!follower.Waiting && now >= follower.SentAt + KeepAliveEvery)
                SendNext(follower, now, effects, confirm: true);
        }

        if (MustExpire(now))
            AppendUnflushed(now, effects);
        TryCommit(now, effects);
        if (_handOver is { } handOver && now >= handOver.Deadline)
            OnHandOverTimeout(now, effects);
    }

    private void GiveUpStuck(Follower follower, ICollection<ReplicaEffect> effects)
    {
        follower.StuckAt = follower.Match;
        var reason = $"{follower.Id.Node} is not accepting entries after {follower.Match}";
        effects.Add(new ReplicaEffect.Noted($"{reason}: writes continue without it"));
        GiveUp(follower, reason, effects);
    }

    /// <summary>A question passes no entries that are still under way. A part of a snapshot is its own question, so it gets time to arrive.</summary>
    private TimeSpan AskAfter(Follower follower) =>
        follower.Progress == Progress.Snapshot ? ReplyTimeout + OnTheWay(follower) : ReplyTimeout;

    /// <summary>
    /// Nothing that may be under way is sent again: on a slow link that would keep the rest from arriving. The follower is asked what it
    /// holds, and what it lacks then was lost.
    /// </summary>
    private void AskAgain(Follower follower, Instant now, ICollection<ReplicaEffect> effects)
    {
        if (follower.Snapshot is null && CanStream(follower))
        {
            var held = _log.PositionAt(follower.Next - 1);
            effects.Add(
                new ReplicaEffect.Send(
                    follower.Id.Node,
                    new ReplicaMessage.Replicate(Epoch, held, [], _commit, Confirm: true)
                    {
                        For = follower.Run,
                        Clock = ClockReading,
                    }
                )
            );
            (follower.SentAt, follower.Asked, follower.CommitTold) = (now, true, _commit);
            return;
        }

        var silentSince = follower.SilentSince;
        SendSnapshot(follower, now, effects);
        follower.SilentSince = silentSince;
    }
}
