using Failover.Core.Consensus;
using Failover.Core.Sites;

namespace Failover.Core.Replication;

/// <summary>Moves a replica between its roles as views and epochs change, and owns the state of the current role.</summary>
internal sealed class ReplicaRoles(ReplicaContext context, SwitchoverState switchover, SiteReplication sites)
{
    private const string OnlyOnDisk =
        "the snapshot that was to replace its data did not arrive, and that data is only on disk; restart the node to load it";

    /// <summary>Replaced in every epoch.</summary>
    private StandbyState _standby = new(context, switchover);

    /// <summary>The version of the formation's state that the view comes from.</summary>
    private long _version;

    /// <summary>The newest epoch that predates this process. This node may have been its primary, but in an earlier incarnation.</summary>
    private Epoch _bootEpoch;

    /// <summary>A message of an epoch whose view has not arrived yet. The two travel on different connections.</summary>
    private ReplicaInput.Received? _early;

    /// <summary>Always null, except with <see cref="Mutant.KeepDeposedScript"/>.</summary>
    private (DetachedRequest Request, bool HasEnded)? _deposedScript;

    /// <summary>Exists from a promotion until the step-down.</summary>
    public PrimaryState? Primary { get; private set; }

    /// <summary>Null unless the replica follows a primary.</summary>
    public StandbyState? Standby => Role is ReplicaRole.Joining or ReplicaRole.Standby ? _standby : null;

    /// <summary>Why the replica has failed; null if it has not.</summary>
    public string? Fault { get; private set; }

    /// <summary>Its final <see cref="PrimaryState.AcknowledgedAtMost"/>, if it stepped down in this epoch because its data links were broken.</summary>
    public Position? IsolatedAt { get; private set; }

    private ReplicaRole Role => context.Role;

    private Epoch Epoch => context.Epoch;

    private ReplicaId Self => context.Options.Self;

    public void OnFormationRead(ReplicaInput.FormationRead read)
    {
        if (Role != ReplicaRole.Starting)
            return;
        (_version, context.Site) = (read.Version, read.Site);
        if (read.View is not { } view)
        {
            context.Data.IsUnconfirmed = false;
            context.Become(ReplicaRole.Joining);
            return;
        }

        (context.View, _bootEpoch) = (view, view.Epoch);
        if (view.Primary == Self)
            context.Become(ReplicaRole.Candidate);
        else
            Follow();
    }

    public void OnViewCommitted(ReplicaInput.ViewCommitted committed)
    {
        if (Role is ReplicaRole.Starting or ReplicaRole.Failed || committed.Version <= _version)
            return;
        var isNewEpoch = !context.HasView || Epoch < committed.View.Epoch;
        (context.View, _version, context.Site) = (committed.View, committed.Version, committed.Site);
        context.Copies = committed.Copies;
        context.ChecksLinks = committed.ChecksLinks;
        if (isNewEpoch)
        {
            EnterEpoch(committed.View);
        }
        else if (Primary is { } primary)
        {
            primary.OnInSyncChanged();
            switchover.Advance(primary);
        }
        else
        {
            Standby?.OnViewChanged();
        }
    }

    private void EnterEpoch(View view)
    {
        Invariant.Holds(view.Epoch > _bootEpoch);
        IsolatedAt = null;
        StepDown();
        switchover.OnNewEpoch();
        sites.OnNewEpoch();
        if (NeedsUnloadedData(view))
            OnStorageFailed(OnlyOnDisk);
        else if (view.Primary != Self)
            Follow();
        else if (WasPromotedBeforeRestart(view))
            context.Become(ReplicaRole.Candidate);
        else
            Lead();

        if (_early is not { } early)
            return;
        _early = null;
        if (early.Message.Epoch == Epoch)
            OnReceived(early);
    }

    /// <summary>After an unclean promotion, the files may hold acknowledged writes that no other replica has.</summary>
    private bool NeedsUnloadedData(View view) =>
        context.Data.UnloadedIn is { } epoch
        && (view.Primary == Self || view.MayBeUnclean(after: epoch, through: view.Epoch));

    /// <summary>The promotion was based on an earlier incarnation's log, and committed after this process had started.</summary>
    private bool WasPromotedBeforeRestart(View view) =>
        context.Data.IsUnconfirmed
        && view.PrimaryRun != default
        && view.PrimaryRun != context.Options.Run
        && !Mutant.PromoteAnyRun;

    private void Follow()
    {
        sites.CancelAdoption();
        _standby = new StandbyState(context, switchover);
        _standby.Start();
    }

    private void Lead()
    {
        context.Data.IsUnconfirmed = false;
        _standby = new StandbyState(context, switchover);
        context.Become(ReplicaRole.Promoting);
        sites.AdoptSnapshot();
        Primary = new PrimaryState(context);
        Primary.Writes.Detached = _deposedScript;
        Primary.Start();
    }

    /// <summary>Ends all transfers, and drops the primary's state. Waiting clients must retry at the next primary.</summary>
    private void StepDown()
    {
        _standby.DiscardSnapshot();
        foreach (var follower in Primary?.Followers.All ?? [])
            follower.Snapshot = null;
        if (Mutant.KeepDeposedScript && Primary is not null)
            _deposedScript = Primary.Writes.Detached;
        Primary?.Requests.FailAll();
        Primary = null;
    }

    public void OnReceived(ReplicaInput.Received received)
    {
        if (Role is ReplicaRole.Starting or ReplicaRole.Failed)
            return;
        var message = received.Message;
        if (message.Epoch > Epoch)
            OnNewerEpoch(received);
        else if (message.Epoch < Epoch && !Mutant.NoFencing)
            Fence(received);
        else if (Standby is { } standby)
            standby.OnMessage(message);
        else if (Primary is { } primary && primary.OnMessage(message))
            switchover.Advance(primary);
    }

    /// <summary>The refusal tells a primary of an older epoch that it has been replaced.</summary>
    private void Fence(ReplicaInput.Received received)
    {
        if (
            received.Message
            is ReplicaMessage.Replicate
                or ReplicaMessage.SnapshotPart
                or ReplicaMessage.Part
                or ReplicaMessage.Placed
        )
            context.Send(received.From, new ReplicaMessage.Fenced(Epoch, Self));
    }

    private void OnNewerEpoch(ReplicaInput.Received received)
    {
        if (received.Message is not ReplicaMessage.Fenced)
            _early = received;
        if (Primary is null)
            return;

        // Anything that this primary acknowledged from now on could be lost. One that has handed over expects this: the new
        // primary's first message may arrive before the view.
        if (!switchover.HasReleasedLease)
        {
            context.Note($"fenced by epoch {received.Message.Epoch}: no longer primary");
            switchover.Abort($"fenced by epoch {received.Message.Epoch}");
        }

        StepDown();
        context.Become(ReplicaRole.Joining);
    }

    /// <summary>An isolated primary cannot drain for a switchover. It stops claiming its lease, and the Monitor promotes a standby.</summary>
    public void OnLinksChecked(ReplicaInput.LinksChecked result)
    {
        if (result.Epoch != Epoch || Primary is not { Followers.LinkCheck: not LinkCheck.None } primary)
            return;
        if (result.Isolation is not { } isolation || Mutant.BlameStandbys)
        {
            primary.Followers.OnLinksCleared();
            return;
        }

        IsolatedAt = primary.AcknowledgedAtMost;
        StepDown();
        switchover.Abort(isolation);
        context.Note($"steps down: {isolation}");
        context.Become(ReplicaRole.Candidate);
    }

    public void OnStorageFailed(string reason)
    {
        if (Role == ReplicaRole.Failed)
            return;
        var led = Primary is not null;
        Fault = reason;
        StepDown();
        switchover.Abort(reason);
        if (led)
            context.ReleaseLease();
        context.Note($"gives up its role: {reason}");
        context.Become(ReplicaRole.Failed);
    }

    /// <summary>The placement no longer includes this node, and the replica is not in sync.</summary>
    public void OnRetire(View view)
    {
        if (NeedsUnloadedData(view))
        {
            OnStorageFailed(OnlyOnDisk);
            return;
        }

        StepDown();
        switchover.Abort("the replica has moved to another node");

        // No primary has compared this log with its own since then, so it may be the only one with some acknowledged writes.
        var mayBeAhead =
            view.MayBeUnclean(after: context.Log.Last.Epoch, through: view.Epoch)
            || (context.Site is not null && SiteState.TermOf(context.Log.Last.Epoch) < SiteState.TermOf(view.Epoch));
        if (mayBeAhead && !Mutant.RetireWithoutTail)
            DivergedEntries.SetAside(context, shared: 0);
        context.Delete();
    }
}
