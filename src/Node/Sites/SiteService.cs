using Akka.Actor;
using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Core.Replication;
using Failover.Core.Sites;
using Failover.Node.Replication;
using Failover.Node.Routing;

namespace Failover.Node.Sites;

/// <summary>Handles site requests from operators and from the other site. Thread-safe.</summary>
internal sealed class SiteService(
    SiteSettings settings,
    RemoteSiteStatus status,
    TailFiles tails,
    NodeContext context,
    IActorRef actor
)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    public string Name => context.StateCache.State?.Site?.Name ?? settings.Name;

    /// <summary>Null until the other site has replied.</summary>
    public ProtocolLevel? OtherLevel => status.Newest?.Other?.Level;

    public SiteDocument Describe(long? granted = null)
    {
        var report = Report(Name, context);
        var (state, now, update) = (report?.State, context.Clock.Now, status.Newest);
        var follows = state is { IsActive: false };
        var copies = status.Copies.Values;
        return new SiteDocument(
            Name,
            state?.Active,
            state?.Term ?? 0,
            follows ? state!.Active : null,
            report is null ? null : Lag(report, update?.Other),
            follows && copies.Count > 0 ? Math.Round(copies.Max(c => now - c.LevelAt).TotalSeconds, 3) : null,
            update?.HeardAt is { } heard ? Math.Round((now - heard).TotalSeconds, 3) : null,
            [
                .. (report?.Partitions ?? []).Select(p => new SitePartitionDocument(
                    p.Id.Value,
                    p.Last?.Epoch.Value,
                    p.Last?.Sequence,
                    p.Settled
                )),
            ],
            tails.Kept,
            [.. context.Directory.Nodes.Values.Where(n => n.HasData && n.Http.Length > 0).Select(n => n.Http)],
            state?.Pair.Value,
            state?.IsCeded ?? false,
            granted,
            update?.Other?.Name,
            [.. settings.Follow.Select(address => address.GetLeftPart(UriPartial.Authority))],
            settings.Options.IsFirst,
            update?.Witness,
            state?.Witness,
            state?.HasOddTerms,
            report?.Level?.Value ?? 0,
            context.StateCache.State?.Views.Values.Count(IsBelowMinInSync) ?? 0
        );
    }

    private bool IsBelowMinInSync(View view) =>
        context.LiveReport(view.Primary.Node)?.Profile is { } primary
        && view.InSync.Count(replica => context.LiveReport(replica.Node) is not null)
            < InSyncMinimum.Of(primary.MinInSync, context.StateCache.State?.CopyCount ?? 0);

    /// <summary>Conditions that need an operator.</summary>
    public IEnumerable<string> Alarms
    {
        get
        {
            if (status.Newest is not { } update)
                yield break;
            foreach (var complaint in update.Complaints)
                yield return $"{context.Self}: {complaint}";
            if (update.IsForeignSite)
                yield return $"site {update.Other!.Name} was bootstrapped again and is not part of this pair: neither site replicates the other";
            if (context.StateCache.State?.Site is { IsActive: true } && !(update.HeldUntil > context.Clock.Now))
                yield return $"site {Name} cannot acknowledge writes: it needs the other site or the witness ({update.Fault ?? "both were contacted"})";
        }
    }

    /// <summary>
    /// The other site's log can only have grown since its last report, so the active site never underestimates the lag. A standby site does
    /// not know what the active one has written since.
    /// </summary>
    private long? Lag(SiteReport own, SiteReport? other)
    {
        var isActive = own.State is { IsActive: true };
        if (isActive && !Follows(other, own.State!))
            return null;
        var missing = 0L;
        foreach (var partition in own.Partitions)
        {
            if (!isActive && status.Copies.TryGetValue(partition.Id, out var copy))
                missing += Math.Max(0, copy.Missing);
            else if (
                partition.Last is { } ours
                && other?.Partitions.FirstOrDefault(p => p.Id == partition.Id).Last is { } theirs
            )
                missing += Math.Max(0, (isActive ? 1 : -1) * (ours.Sequence - theirs.Sequence));
            else
                return null;
        }

        return missing;
    }

    /// <summary>Whether the other site is a standby that has replicated every partition in this site's current term.</summary>
    private static bool Follows(SiteReport? other, SiteState active) =>
        other is { State.IsActive: false, IsCurrent: true } && other.State.Term == active.Term;

    /// <returns>This site's status; null until its formation is known.</returns>
    public static SiteReport? Report(string name, NodeContext context) =>
        context.StateCache.State is { } state ? SiteReport.Of(name, state, (node, partition) => node == context.Self
                    ? context.NodeStatus.Report(context.Clock.Now).FirstOrDefault(r => r.Partition == partition)
                : context.PeerStatuses.Peers.GetValueOrDefault(node) is { Verdict: Core.Detection.Verdict.Alive } status
                    ? status.Report?.Of(partition)
                : null) : null;

    /// <summary>Grants a lease to the other site, if that site is still the active one.</summary>
    public async Task<SiteDocument> Grant(GrantRequest request)
    {
        var change = new Change.GrantSite(request.Site, request.Term, new FormationId(request.Pair))
        {
            Duration = request.TakeoverAfter * TimeSpan.FromSeconds(1),
            StopsWithin = request.StopsWithin * TimeSpan.FromSeconds(1),
            Witness = request.Witness,
        };
        var ended = await Propose(change, settings.Options.PollInterval);
        return Describe(granted: ended is ProposalOutcome.Done ? request.Term : null);
    }

    public async Task<ServiceResult<OperationDone>> TakeOver(
        bool isForced,
        string? by,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var ordered = await actor.Ask<SiteActor.Ordered>(new SiteActor.TakeOver(isForced, by), timeout, cancellation);
        if (ordered.Refusal is { } refusal)
            return new RequestError(RefusalReason.Conflict, refusal);
        return await Until(Serves, timeout, cancellation)
            ? Done($"site {Name} is active in term {context.StateCache.State!.Site!.Term}")
            : new RequestError(
                RefusalReason.NoPrimary,
                $"not yet: the other site must be unreachable for {status.Newest!.Silence.TotalSeconds:0.#} s, from both this site and the witness; site {Name} keeps trying for the same period"
            );
    }

    /// <summary>Waits until the other site has nearly caught up, because neither site serves during the switchover.</summary>
    public async Task<ServiceResult<OperationDone>> HandOver(
        string? to,
        string? by,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        if (context.StateCache.State?.Site is not { IsActive: true } site)
            return new RequestError(RefusalReason.Conflict, $"site {Name} is not active");
        // Its last report may predate its becoming a standby, so wait for the next one.
        var asked = context.Clock.Now;
        if (
            !await Until(
                () => status.Newest?.HeardAt > asked && Follows(status.Newest.Other, site),
                timeout,
                cancellation
            )
        )
            return new RequestError(RefusalReason.Conflict, "the other site is not following, or has not caught up");
        var other = status.Newest!.Other!;
        if (to is not null && to != other.Name)
            return new RequestError(RefusalReason.Conflict, $"the other site is {other.Name}, not {to}");
        if (status.Newest.Mismatch is { } mismatch)
            return new RequestError(RefusalReason.Conflict, mismatch);
        if (other.Witness is { } theirs && site.Witness is { } agreed && theirs != agreed.Id)
            return new RequestError(RefusalReason.Conflict, $"failover.site.witness differs at site {other.Name}");
        if (other.BelowMinInSync > 0)
            return new RequestError(
                RefusalReason.Conflict,
                $"site {other.Name} could not accept writes: {other.BelowMinInSync} of its partitions have fewer in-sync replicas than min-in-sync"
            );
        var ended = await Propose(new Change.CedeSite(other.Name) { By = by }, timeout);
        if (ended is not ProposalOutcome.Done)
            return new RequestError(RefusalReason.Conflict, $"the register did not agree: {ended}");
        return await Until(() => context.StateCache.State?.Site?.Term > site.Term, timeout, cancellation)
            ? Done($"site {other.Name} is active in term {context.StateCache.State!.Site!.Term}")
            : new RequestError(
                RefusalReason.NoPrimary,
                $"site {other.Name} has not become active yet; if it cannot, let site {Name} take over again"
            );
    }

    private OperationDone Done(string message) => new(context.StateCache.State!.Version, default, null, message);

    private bool Serves() =>
        context.StateCache.State is { Site: { IsActive: true } site } state && state.Views.Values.All(site.Suits);

    private async Task<bool> Until(Func<bool> holds, TimeSpan timeout, CancellationToken cancellation)
    {
        var end = context.Clock.Now + timeout;
        while (!holds())
        {
            if (context.Clock.Now > end)
                return false;
            await Task.Delay(PollInterval, cancellation);
        }

        return true;
    }

    /// <returns>Null if the register did not answer.</returns>
    private async Task<ProposalOutcome?> Propose(Change change, TimeSpan timeout)
    {
        try
        {
            var ended = await context.Voter.Ask<ChangeEnded>(
                new ProposeChange(change, timeout),
                timeout + context.ReplicaTimeout
            );
            return ended.Outcome;
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    /// <returns>Why the asking site would misread this one's data; null if it can copy it.</returns>
    public string? WhyNotCopy(int? partitions, int? level) =>
        context.StateCache.State is not { } state ? null
        : partitions is not null && partitions != state.Views.Count
            ? $"this site has {state.Views.Count} partitions, but the requesting site has {partitions}"
        : !(level >= ProtocolLevel.Minimum.Value)
            ? $"the requesting site is below protocol level {ProtocolLevel.Minimum}: upgrade it"
        : null;

    /// <summary>Sends a request to this node's replica. It is never forwarded to another node.</summary>
    public async Task<RequestOutcome> Ask(PartitionId partition, Func<RequestToken, ReplicaInput.SiteRequest> make) =>
        context.Replica(partition) is { } replica
            ? (await replica.Ask<Response>(new SiteRequestMessage(make), context.ReplicaTimeout)).Outcome
            : RequestOutcome.NotPrimary.Instance;

    /// <summary>Sequence up to which this node knows the partition to be committed.</summary>
    public long CommitOf(PartitionId partition) => context.NodeStatus.Of(partition)?.Commit ?? 0;
}
