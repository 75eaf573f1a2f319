using Failover.Core.Sites;
using Failover.Core.Views;

namespace Failover.Core.Replication;

/// <summary>Replicas come and go as the register places them.</summary>
public sealed partial class Replica
{
    /// <summary>The placement no longer includes this node, and the replica is not in sync.</summary>
    private void OnRetire(View view, ICollection<ReplicaEffect> effects)
    {
        StepDown(effects);
        AbandonHandOver("the replica has moved to another node", effects);

        // No primary has compared this log with its own since then, so it may be the only one with some acknowledged writes.
        var mayBeAhead =
            view.MayBeUnclean(after: _log.Last.Epoch, through: view.Epoch)
            || (_site is not null && SiteState.TermOf(_log.Last.Epoch) < SiteState.TermOf(view.Epoch));
        if (mayBeAhead && !Mutant.RetireWithoutTail)
            KeepTail(shared: 0, effects);

        (Role, _attachAgainAt) = (ReplicaRole.Failed, null);
        effects.Add(ReplicaEffect.Delete.Instance);
    }

    /// <summary>
    /// 1. A follower acknowledges. 2. Its node is dropped from the placement and deletes it. 3. The node is placed again. 4. The
    /// acknowledgement arrives. It was sent before the current placement, and must not bring a deleted replica in sync.
    /// </summary>
    private bool IsPlaced(Follower follower) =>
        Mutant.AddUnplaced || (_view!.Allows(follower.Id.Node) && follower.PlacedAt >= _view.PlacedAt);

    private bool IsObsolete(Follower follower) =>
        !follower.Registered && (follower.Progress == Progress.Superseded || !_view!.Allows(follower.Id.Node));
}
