namespace Failover.Core.Store;

/// <summary>How much garbage an <see cref="ItemHeap"/> may hold before writes compact it. Less garbage means more copying.</summary>
/// <param name="Ratio">Of the live bytes.</param>
/// <param name="Slack">Further bytes, with which a small table hardly ever copies.</param>
internal readonly record struct GarbageTolerance(double Ratio, long Slack)
{
    public const double MinRatio = 1.0 / 16;
    public const double MaxRatio = 1.0 / 5;

    public static readonly GarbageTolerance Default = new(MaxRatio, Slack: 0);
}
