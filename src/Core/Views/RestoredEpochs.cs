namespace Failover.Core.Views;

/// <summary>
/// A restored formation must issue larger fencing tokens than its predecessors, and no backup says how far those got. Only time
/// orders them, so a restore raises the epochs to the Unix time in microseconds, which grows faster than any log.
/// </summary>
internal static class RestoredEpochs
{
    /// <summary>2025-01-01. No formation gets here by counting, and an earlier clock has not been set.</summary>
    public static readonly Epoch First = new(1_735_689_600_000_000);

    /// <summary>In 2112. It leaves half of the integers that a JSON number holds exactly.</summary>
    public static readonly Epoch Last = new(1L << 52);

    public static Epoch At(WallTime time) => new(time.UnixMilliseconds * 1_000);
}
