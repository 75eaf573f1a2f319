using Failover.Core.Store;
using Failover.Linearizability;
using Failover.Simulation.Nodes;

namespace Failover.Simulation.Checks;

/// <summary>
/// One partition's committed entries, as an outsider sees them: the first replica to commit a sequence fixes it, and all
/// that follows is held against that.
/// </summary>
internal sealed class PartitionLedger(World world, PartitionId partition)
{
    public const string VersionRule = "versions never go back";

    private readonly List<LogEntry> _committed = [];

    /// <summary>Whatever any replica ever took as committed, also while it was cut off from a forced promotion.</summary>
    private readonly Dictionary<Position, LogEntry> _everCommitted = [];

    private readonly Dictionary<Position, TimeSpan> _committedAt = [];
    private readonly Dictionary<Epoch, (View View, TimeSpan ChosenAt)> _views = [];

    /// <summary>False until the primary of <see cref="Forced"/> has begun to lead: its log says what was lost.</summary>
    private bool _reconciled = true;

    public Reference Reference { get; } = new(world.Scenario.SessionCapacity);

    /// <summary>The newest epoch whose primary has committed an entry or begun to serve.</summary>
    public Epoch NewestServing { get; private set; }

    /// <summary>The view of each epoch, and when the epoch began.</summary>
    public IReadOnlyDictionary<Epoch, (View View, TimeSpan ChosenAt)> Views => _views;

    public IReadOnlyDictionary<Position, TimeSpan> CommittedAt => _committedAt;

    /// <summary>The newest epoch whose promotion may have lost acknowledged writes.</summary>
    public Epoch Forced { get; private set; }

    public AnswerCheck Answers => field ??= new(world, this);

    public LossCheck Losses => field ??= new(world, this);

    public PlacementCheck Placement => field ??= new(this);

    public TimeCheck Time => field ??= new(world, this);

    public PartitionId Partition => partition;

    public long Count => _committed.Count;

    public View? NewestView { get; private set; }

    public Position PositionAt(long sequence) => _committed[(int)sequence - 1].Position;

    public void ViewChosen(View view, View? previous, ImmutableArray<HistoryEvent> history, bool isRecovered = false)
    {
        if (previous == view)
            return;
        if (previous is not null && view.Epoch < previous.Epoch)
            throw new Violation("epochs grow", $"{view} after {previous}");
        if (previous?.Epoch == view.Epoch && previous.Primary != view.Primary)
            throw new Violation("one primary per epoch", $"{view} after {previous}");
        if (!view.Contains(view.Primary))
            throw new Violation("a primary is in sync", $"{view}");
        Placement.NoneIsDeleted(view);
        NewestView = view;
        _views[view.Epoch] = (view, previous?.Epoch == view.Epoch ? Views[view.Epoch].ChosenAt : world.Now);
        if (
            isRecovered
            || history.Any(h =>
                h.Partition == partition
                && h.Epoch > previous?.Epoch
                && h.Epoch <= view.Epoch
                && Losses.MayLose(h, previous!)
            )
        )
        {
            Forced = view.Epoch;
            _reconciled = false;
        }

        if (_reconciled)
            InSyncHoldsCommitted(view);
    }

    /// <summary>Looks at a replica after each of its steps, before anything that follows from the step is carried out.</summary>
    public void Observe(ReplicaHost shell, List<ReplicaEffect> effects)
    {
        var replica = shell.Replica;
        if (replica.Role is ReplicaRole.Starting)
            return;
        var answered = replica.HasUnappliedBatch
            ? replica.Data.Log.Slice(replica.Commit + 1, int.MaxValue, int.MaxValue)
            : [];
        foreach (var entry in replica.Data.AppliedInStep.Concat(answered))
            _everCommitted.TryAdd(entry.Position, entry);
        var commits = replica.Role is ReplicaRole.Promoting && replica.Data.AppliedInStep.Count > 0;
        if ((commits || replica.Role is ReplicaRole.Primary or ReplicaRole.Draining) && replica.Epoch > NewestServing)
            NewestServing = replica.Epoch;
        // After a restore, a new primary may begin its next handover in the step of its promotion.
        if (
            !_reconciled
            && replica.Epoch >= Forced
            && replica.Role is ReplicaRole.Promoting or ReplicaRole.Primary or ReplicaRole.Draining
        )
            Reconcile(replica);
        Losses.OrphansAreKept(shell, effects);
        if (replica.Epoch < Forced)
        {
            // Cut off from a forced promotion: what it commits counts no more, and it must not acknowledge it.
            shell.SeenCommit = replica.Commit;
            return;
        }

        var before = Count;
        if (replica.Commit != shell.SeenCommit)
            Follow(shell, replica);
        // Early replies commit their entries, even if the primary crashes before it applies them.
        foreach (var entry in answered)
            Agree(shell, entry);
        foreach (var effect in effects)
        {
            // One that was deposed meanwhile may not know it yet; it cannot answer anybody.
            if (effect is ReplicaEffect.Serving && replica.Epoch == NewestView?.Epoch && replica.Commit < before)
                throw new Violation(
                    "acknowledged writes survive",
                    $"{shell.Self} serves in {replica.Epoch} with {replica.Commit} of {before} committed entries"
                );
        }

        if (Count > before && NewestView is not null && _reconciled)
            InSyncHoldsCommitted(NewestView);
    }

    /// <summary>The map a replica shows is what its committed entries add up to.</summary>
    public void SameMap(ReplicaHost shell)
    {
        var expected = Reference.At(shell.Replica.Commit);
        var actual = shell.Replica.Entries;
        if (
            expected.Time != actual.Time
            || expected.Items.Keys.Count(key => expected.Find(key) is not null) != actual.LiveItems.Count()
            || actual.Items.Any(item => expected.Items.GetValueOrDefault($"{item.Key}")?.Matches(item) != true)
        )
            throw new Violation("replicas hold the same map", $"{shell.Self} at {shell.Replica.Commit}");
    }

    private void Follow(ReplicaHost shell, Replica replica)
    {
        if (replica.Commit < shell.SeenCommit)
        {
            // An unloaded replica still has its entries on disk.
            if (Forced == default && replica.Data.UnloadedIn is null)
                throw new Violation("commits never go back", $"{shell.Self}: {shell.SeenCommit} to {replica.Commit}");
            shell.SeenCommit = Math.Min(replica.Commit, Count);
        }

        var next = replica.Commit - replica.Data.AppliedInStep.Count;
        if (next > shell.SeenCommit)
            SnapshotTaken(shell, next);
        foreach (var entry in replica.Data.AppliedInStep)
            Agree(shell, entry);
        shell.Changes.Compare(Reference);
        shell.SeenCommit = replica.Commit;
    }

    private void Agree(ReplicaHost shell, LogEntry entry)
    {
        if (entry.Sequence <= Count)
        {
            var known = _committed[(int)entry.Sequence - 1];
            if (known != entry)
                throw new Violation(
                    "committed prefixes agree",
                    $"{shell.Self} committed {entry.Position} where {known.Position} was committed"
                );
            return;
        }

        if (entry.Sequence != Count + 1)
            throw new Violation("committed prefixes agree", $"{shell.Self} committed {entry.Position} behind {Count}");
        if (shell.Replica.Role is not (ReplicaRole.Promoting or ReplicaRole.Primary or ReplicaRole.Draining))
            throw new Violation("only a primary commits", $"{shell.Self} committed {entry.Position} first");
        if (entry is { Session: null, Command: Command.Delete delete })
            OnExpired(delete);
        if (
            Views.GetValueOrDefault(entry.Position.Epoch).View is { IsBelowFloor: false } view
            && entry.Position.Version <= view.Floor.Value
        )
            throw new Violation("a restore raises versions", $"{entry.Position} has version {entry.Position.Version}");
        if (entry.Position.Epoch == shell.Replica.Epoch && entry.Position.Version <= Answers.HighestVersion)
            throw new Violation(
                VersionRule,
                $"{entry.Position} has version {entry.Position.Version}, after {Answers.HighestVersion}"
            );
        Time.OnCommitted(entry);
        _committed.Add(entry);
        _committedAt[entry.Position] = world.Now;
        Reference.Apply(entry);
    }

    /// <summary>The holder of a lock with a time to live counts on it for so long, by a clock that may run a little slower than the primary's.</summary>
    private void OnExpired(Command.Delete delete)
    {
        if (Reference.At(Count).Find($"{delete.Key}") is not { } value || value.Version != delete.IfVersion)
            return;
        var lived = world.Now - CommittedAt[_committed.FindLast(e => e.Position.Version == value.Version).Position];
        if (lived.Ticks < value.Deadline * 0.95)
            throw new Violation(
                "a key lives as long as it was told to",
                $"{delete.Key}: {lived} of {new TimeSpan(value.Deadline)}"
            );
        var now = world.Now.Ticks;
        world.Workload.History.Add(
            new Operation(world.Workload.NextOperation(), OperationKind.CompareAndDelete, $"{delete.Key}", now, now)
            {
                Expected = value.Text,
            }
        );
    }

    private void SnapshotTaken(ReplicaHost shell, long at)
    {
        if (at > Count)
            throw new Violation("committed prefixes agree", $"{shell.Self} skipped to {at}, known are {Count}");
        if (shell.Replica.Data.AppliedInStep.Count == 0)
            SameMap(shell);
    }

    /// <summary>Every replica that the register counts as in sync holds all that is committed, where it survives.</summary>
    private void InSyncHoldsCommitted(View view)
    {
        if (Count == 0)
            return;
        var last = _committed[^1].Position;
        foreach (var id in view.InSync)
        {
            var machine = world.MachineOf(id.Node);
            var log = machine.Logs[partition.Value];
            if (log.Data != id.Data)
                continue; // Its data is gone; the register will hear of it.
            var shell = machine.Process?.ReplicaOf(partition);
            var holds = shell is { Settings.Durable: false } ? shell.Replica.Data.Log.Agrees(last) : log.Holds(last);
            log.IsDamaged &= !(holds && shell is { Replica.IsUnconfirmed: false } && log.Last == shell.Replica.Last);
            if (!holds && !log.IsDamaged)
                throw new Violation("in sync means holding all", $"{id} lacks {last}, in {view}");
        }
    }

    /// <summary>The operator accepted to lose all that the forced primary does not have.</summary>
    private void Reconcile(Replica replica)
    {
        _reconciled = true;
        var log = replica.Data.Log;
        var kept = 0;
        while (kept < _committed.Count && log.Agrees(_committed[kept].Position))
            kept++;
        var had = replica.Commit - replica.Data.AppliedInStep.Count;
        if (kept == _committed.Count && had <= kept)
            return;
        Losses.RecordLoss(_committed[kept..], Answers.ForgetAfter(kept).Select(PositionAt));
        _committed.RemoveRange(kept, _committed.Count - kept);
        // An earlier forced failover may have lost what this replica still had: it is back now.
        for (var sequence = kept + 1; sequence <= had; sequence++)
            _committed.Add(_everCommitted[new Position(log.Epochs.Last(e => e.First <= sequence).Epoch, sequence)]);
        Reference.Reset(_committed);
        Time.Reset(_committed);
    }
}
