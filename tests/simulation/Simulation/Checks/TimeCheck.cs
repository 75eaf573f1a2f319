using Failover.Core.Store;
using Failover.Simulation.Nodes;

namespace Failover.Simulation.Checks;

/// <summary>Compares the replicated clock with true time.</summary>
internal sealed class TimeCheck(World world, PartitionLedger ledger)
{
    private static readonly TimeSpan _rounding = TimeSpan.FromMilliseconds(2);

    /// <summary>Twice the tolerance of the logged wall offset, and the margins of the wall clock bounds.</summary>
    private static readonly TimeSpan _bridgingLoss = TimeSpan.FromMilliseconds(225);

    private readonly Dictionary<Position, TimeSpan> _executedAt = [];
    private readonly Dictionary<(Epoch, long Clock), TimeSpan> _detachedAt = [];

    /// <summary>The committed stamps.</summary>
    private readonly List<Stamp> _stamps = [];

    /// <param name="At">The true time.</param>
    private sealed record Stamp(Position Entry, TimeSpan Clock, TimeSpan At);

    /// <summary>Since when one primary's clock has decided every deadline; null if it has not stamped anything.</summary>
    public TimeSpan? SteadySince => _stamps.Find(s => s.Entry.Epoch == ledger.NewestView?.Epoch)?.At;

    /// <summary>A reading of another machine's clock is used for seconds, and drifts meanwhile. Zero in half of the seeds.</summary>
    public TimeSpan Drift => TimeSpan.FromSeconds(3) * world.Scenario.ClockSkew;

    public void Executed(Position entry, TimeSpan at) => _executedAt.TryAdd(entry, at);

    /// <summary>The entries of a slow script carry the time at which it started.</summary>
    public void Detached(Epoch epoch, long clock, TimeSpan at) => _detachedAt.TryAdd((epoch, clock), at);

    public void Reset(IEnumerable<LogEntry> committed)
    {
        _stamps.Clear();
        _stamps.AddRange(committed.Select(StampOf).OfType<Stamp>());
    }

    public void OnCommitted(LogEntry entry)
    {
        if (StampOf(entry) is not { } stamp)
            return;

        // A distant stamp reveals a wrong rate that rounding hides between neighbours.
        if (_stamps.Count > 0)
        {
            Compare(_stamps[^1], stamp);
            Compare(_stamps[_stamps.Count / 2], stamp);
        }

        _stamps.Add(stamp);
    }

    /// <summary>The map without the keys that must have expired by the time a read arrived.</summary>
    public ModelMap OnArrival(long commit, ReplicaHost shell, PendingRequest read) =>
        ledger
            .Reference.At(commit)
            .Fork(
                _stamps.FindLast(s => s.Entry.Sequence <= commit) is { } stamp
                    ? LeastClock(stamp, shell.Replica.Epoch, read.ArrivedAt).Ticks
                    : 0
            );

    private Stamp? StampOf(LogEntry entry) =>
        entry.Command is Command.Effects effects
            ? new Stamp(
                entry.Position,
                new TimeSpan(effects.Time),
                _detachedAt.GetValueOrDefault((entry.Position.Epoch, effects.Time), _executedAt[entry.Position])
            )
            : null;

    private void Compare(Stamp earlier, Stamp stamp)
    {
        var changes = EpochsBetween(earlier.Entry.Epoch, stamp.Entry.Epoch);
        var max =
            ((stamp.At - earlier.At) * (1 + world.Scenario.ClockSkew)) + _rounding + ((Drift + _rounding) * changes);
        if (stamp.Clock < earlier.Clock)
            throw new Violation("time never goes back", $"{stamp} after {earlier}");
        if (stamp.Clock - earlier.Clock > max && !(changes > 0 && world.Clocks.WrongClockVotedAlone))
            throw new Violation("no key expires early", $"{stamp} after {earlier}");
        if (stamp.Clock < LeastClock(earlier, stamp.Entry.Epoch, stamp.At))
            throw new Violation("no key outlives its deadline", $"{stamp} after {earlier}");
    }

    /// <summary>Each new primary may lose the delay of its clock readings. With a wrong wall clock it may lose the whole outage.</summary>
    private TimeSpan LeastClock(Stamp from, Epoch epoch, TimeSpan at)
    {
        var changes = EpochsBetween(from.Entry.Epoch, epoch);
        if (changes > 0 && world.Clocks.AWallClockWasWrong)
            return from.Clock;

        var lost = _rounding + ((_bridgingLoss + Drift + (world.Clocks.MaxDelay * 2)) * changes);
        return from.Clock + (((at - from.At) * (1 - world.Scenario.ClockSkew)) - lost).AtLeast(TimeSpan.Zero);
    }

    private int EpochsBetween(Epoch from, Epoch to) =>
        from == to ? 0 : ledger.Views.Keys.Count(e => e > from && e <= to);
}
