namespace Failover.Core.Store;

/// <summary>How much garbage an <see cref="ItemHeap"/> may hold before writes compact it. Less garbage means more copying.</summary>
/// <param name="Ratio">The allowed garbage as a fraction of the live bytes.</param>
/// <param name="Slack">Extra bytes allowed, so that a small table rarely compacts.</param>
internal readonly record struct GarbageTolerance(double Ratio, long Slack)
{
    public const double MinRatio = 1.0 / 16;
    public const double MaxRatio = 1.0 / 5;

    public static readonly GarbageTolerance Default = new(MaxRatio, Slack: 0);
}
