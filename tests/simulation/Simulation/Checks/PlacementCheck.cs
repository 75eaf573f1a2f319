namespace Failover.Simulation.Checks;

/// <summary>Moves must neither lower the number of copies nor count a replica that they have deleted.</summary>
internal sealed class PlacementCheck(PartitionLedger ledger)
{
    private readonly HashSet<ReplicaId> _deleted = [];

    public void Deleted(ReplicaId replica)
    {
        _deleted.Add(replica);
        NoneIsDeleted(ledger.NewestView!);
    }

    /// <summary>An older copy of the disk has brought it back.</summary>
    public void Undeleted(ReplicaId replica) => _deleted.Remove(replica);

    /// <param name="before">The state of the version before; a proposer may skip versions.</param>
    public void Placed(View view, FormationState state, FormationState before)
    {
        var previous = before.Views[ledger.Partition];
        var fewest = Math.Min(previous.InSync.Length, Math.Max(1, state.Copies));
        if (view.PlacedAt == state.Version && view.InSync.Length < fewest)
            throw new Violation("a move keeps the copies", $"{view} after {previous}");
    }

    public void NoneIsDeleted(View view)
    {
        foreach (var replica in view.InSync.Where(_deleted.Contains))
            throw new Violation("in sync means holding all", $"{replica} was deleted, in {view}");
    }
}
