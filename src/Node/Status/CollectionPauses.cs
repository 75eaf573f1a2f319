using System.Globalization;
using Failover.Core.Consensus;

namespace Failover.Node.Status;

/// <summary>Explains a failover that this node's garbage collections may have caused. A paused node can report them only afterwards.</summary>
internal sealed class CollectionPauses(NodeId self)
{
    /// <summary>A node learns of a failover within this many steps after its pause.</summary>
    private const int Steps = 3;

    /// <summary>Shorter pauses are normal under load, and far from any timeout.</summary>
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(100);

    private readonly Queue<TimeSpan> _totals = new();
    private long? _version;

    /// <summary>Call it every second.</summary>
    /// <param name="total">How long collections have stopped this process since its start.</param>
    /// <returns>The change to propose, if there is one.</returns>
    public Change? Step(FormationState? state, TimeSpan total)
    {
        var paused = _totals.TryPeek(out var oldest) ? total - oldest : TimeSpan.Zero;
        _totals.Enqueue(total);
        if (_totals.Count > Steps)
            _totals.Dequeue();
        (var seen, _version) = (_version, state?.Version);
        if (state is null || seen is null || paused < MinPause)
            return null;

        var evidence = string.Create(
            CultureInfo.InvariantCulture,
            $"garbage collections stopped {self} for {paused.TotalMilliseconds:0} ms around that time"
        );
        var change = new Change.ExplainFailovers(self, seen.Value, evidence);
        return state.History.Any(change.Concerns) ? change : null;
    }
}
