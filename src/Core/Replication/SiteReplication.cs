using Failover.Core.Consensus;
using Failover.Core.Sites;

namespace Failover.Core.Replication;

/// <summary>
/// Copies the log between two sites. The standby site's primary appends what the active site has committed, at the same
/// positions, and replicates it as usual. A primary also ends its epoch here when its site changes roles or its data is replaced.
/// </summary>
internal sealed class SiteReplication(ReplicaContext context)
{
    private readonly ReplicaData _data = context.Data;
    private readonly ReplicatedLog _log = context.Log;

    /// <summary>The primary is draining, and will begin the next epoch itself.</summary>
    private bool _isEndingEpoch;

    /// <summary>The snapshot that replaces the whole log when the next epoch begins.</summary>
    private ReplicaInput.Adopt? _adoption;

    private bool MustEndEpoch =>
        _isEndingEpoch
        || _adoption is not null
        || (context.Site is { } site ? !site.Suits(context.View) : context.View.IsBelowFloor);

    /// <summary>The reply to a client of the standby site.</summary>
    public static RequestOutcome RefusalOf(SiteState site) =>
        new RequestOutcome.Refused(RefusalKind.StandbySite, $"site {site.Active} is active");

    public void OnRequest(ReplicaInput.SiteRequest request, PrimaryState? primary)
    {
        if (primary is null || context.Role == ReplicaRole.Promoting)
        {
            context.Answer(request.Token, RequestOutcome.NotPrimary.Instance);
            return;
        }

        switch (request)
        {
            case ReplicaInput.ReadLog read:
                context.Answer(read.Token, Read(read.After, primary));
                break;
            case ReplicaInput.ReadSnapshot when IsAuthoritative(primary):
                context.Answer(request.Token, new RequestOutcome.SnapshotRead(_data.TakeSnapshot(isRevocable: true)));
                break;
            case ReplicaInput.Copy copy when context.Role == ReplicaRole.Primary && ContinuesLog(copy):
                Append(copy, primary);
                break;
            case ReplicaInput.Adopt adopt when context.View.Follows && !MustEndEpoch:
                _adoption = adopt;
                break;
            default:
                context.Answer(request.Token, RequestOutcome.NotPrimary.Instance);
                break;
        }
    }

    /// <summary>Drains, releases the lease and proposes the next epoch, like a switchover to the same replica.</summary>
    public void EndEpochIfNeeded(PrimaryState primary)
    {
        if (!MustEndEpoch || context.Role == ReplicaRole.Promoting || context.Released)
            return;
        if (!_isEndingEpoch)
        {
            _isEndingEpoch = true;
            primary.Writes.AppendNextBatch();
            primary.Drain();
        }

        if (primary.Writes.HasExecutableWrites || !_data.IsAllCommitted)
            return;
        primary.ReleaseLease();
        context.Propose(
            new Change.BeginEpoch(context.Options.Partition, context.Epoch, Alone: _adoption is not null)
            {
                Run = context.Options.Run,
            }
        );
    }

    /// <summary>If the proposal did succeed, the view will follow. Otherwise the next step proposes it again.</summary>
    public void OnEpochNotEnded(PrimaryState primary)
    {
        _isEndingEpoch = false;
        primary.Resume();
    }

    public void OnNewEpoch() => _isEndingEpoch = false;

    public void CancelAdoption()
    {
        if (_adoption is { } adoption)
            context.Answer(adoption.Token, RequestOutcome.NotPrimary.Instance);
        _adoption = null;
    }

    /// <summary>Replaces the log with the active site's snapshot, now that no other replica is in sync with the old one.</summary>
    public void AdoptSnapshot()
    {
        if (_adoption is not { } adoption)
            return;
        _adoption = null;
        if (!context.View.Follows || context.View.InSync.Length > 1)
        {
            context.Answer(adoption.Token, RequestOutcome.NotPrimary.Instance);
            return;
        }

        DivergedEntries.SetAside(context, adoption.Snapshot.At, adoption.Snapshot.Epochs);
        context.Restore(adoption.Snapshot);
        context.Answer(adoption.Token, new RequestOutcome.Copied(adoption.Snapshot.At));
    }

    /// <summary>Whether this replica's log is the reference for both sites.</summary>
    private bool IsAuthoritative(PrimaryState primary) =>
        !context.View.Follows && SiteState.TermOf(context.Epoch) > 0 && primary.HoldsLease;

    private RequestOutcome Read(Position after, PrimaryState primary)
    {
        // Entries that the sites wrote before they were paired may have the same positions and different contents.
        if (SiteState.TermOf(after.Epoch) == 0 || !_log.Agrees(after) || after.Sequence < _log.Start.Sequence)
            return IsAuthoritative(primary) ? RequestOutcome.LogDiverged.Instance : RequestOutcome.NotPrimary.Instance;
        var commit = _data.Commit;
        if (after.Sequence >= commit)
            return new RequestOutcome.LogRead([], commit);
        var atMost = (int)Math.Min(context.Options.BatchEntries, commit - after.Sequence);
        return new RequestOutcome.LogRead(_log.Slice(after.Sequence + 1, atMost, context.Options.BatchBytes), commit);
    }

    private bool ContinuesLog(ReplicaInput.Copy copy)
    {
        if (!context.View.Follows || MustEndEpoch || copy.Previous != _log.Last || copy.Entries.IsEmpty)
            return false;
        var last = copy.Previous;
        foreach (var entry in copy.Entries)
        {
            if (entry.Sequence != last.Sequence + 1 || entry.Position.Epoch < last.Epoch)
                return false;
            last = entry.Position;
        }

        return true;
    }

    /// <summary>The request is answered once the entries are committed here.</summary>
    private void Append(ReplicaInput.Copy copy, PrimaryState primary)
    {
        context.Append(copy.Entries);
        primary.Requests.Uncommitted.Enqueue((_log.Last.Sequence, copy.Token, new RequestOutcome.Copied(_log.Last)));
        primary.Replicator.SendToAll();
        primary.TryCommit();
    }
}
