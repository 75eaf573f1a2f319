namespace Failover.Core.Consensus;

/// <summary>The setting <c>failover.replication.min-in-sync</c>.</summary>
internal static class InSyncMinimum
{
    public const int Auto = 0;

    /// <summary>Two of three copies survive the loss of any one. Of two copies, either must be able to continue alone.</summary>
    /// <param name="copies">See <see cref="FormationState.CopyCount"/>.</param>
    public static int Of(int setting, int copies) =>
        setting != Auto ? setting
        : copies >= 3 ? 2
        : 1;
}
