using Failover.Core.Membership;

namespace Failover.Core.Consensus;

/// <summary>
/// Keeps a decision about hundreds of partitions from displacing the whole history: the first few get an entry each, and the
/// last of those counts the rest in <see cref="HistoryEvent.Others"/>.
/// </summary>
internal static class HistoryFolding
{
    internal const int MaxSimilar = 8;

    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    /// <returns>The state's history with the decision in it.</returns>
    public static ImmutableArray<HistoryEvent> With(FormationState state, HistoryEvent decision)
    {
        var history = state.History;
        if (state.Views.Count > MaxSimilar && IndexToFoldInto(history, decision) is { } at)
            return history.SetItem(at, history[at] with { Others = history[at].Others + 1 });
        return history.Length < FormationState.HistoryLimit ? history.Add(decision) : history.RemoveAt(0).Add(decision);
    }

    private static int? IndexToFoldInto(ImmutableArray<HistoryEvent> history, HistoryEvent decision)
    {
        if (decision.Partition is null)
            return null;
        int? newest = null;
        var alike = 0;
        for (var i = history.Length - 1; i >= 0 && alike < MaxSimilar; i--)
        {
            var entry = history[i];
            if (!AreAlike(entry, decision))
                continue;
            // A repeat for the same partition is a new event, such as a second failover.
            if (entry.Partition == decision.Partition)
                return null;
            newest ??= i;
            alike++;
        }

        return alike == MaxSimilar ? newest : null;
    }

    private static bool AreAlike(HistoryEvent one, HistoryEvent other) =>
        one.Kind == other.Kind
        && (one.By, one.From, one.To, one.Reason) == (other.By, other.From, other.To, other.Reason)
        && Math.Abs(one.At.UnixMilliseconds - other.At.UnixMilliseconds) <= Window.TotalMilliseconds;
}
