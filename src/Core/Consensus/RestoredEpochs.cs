namespace Failover.Core.Consensus;

/// <summary>
/// After a restore or a loss of writes, fencing tokens must exceed all earlier ones, and nothing records how far those got. Only
/// time orders them, so the epochs are raised to the Unix time in microseconds, which grows faster than any log.
/// </summary>
internal static class RestoredEpochs
{
    /// <summary>2025-01-01. Ordinary epochs never get this high, and a clock that shows an earlier time has not been set.</summary>
    public static readonly Epoch First = new(1_735_689_600_000_000);

    /// <summary>In 2112. It leaves half of the integers that a JSON number holds exactly.</summary>
    public static readonly Epoch Last = new(1L << 52);

    /// <summary>The number of lost entries that a jump covers if the clock is behind the epochs.</summary>
    private const long BlindJump = 10_000_000;

    public static Epoch At(WallTime time) => new(time.UnixMilliseconds * 1_000);

    /// <summary>An epoch whose versions exceed all that <paramref name="previous"/> can have issued.</summary>
    public static Epoch Above(Epoch previous, WallTime now) =>
        At(now) is var clock && clock > previous && clock >= First && clock <= Last ? clock
        : previous < First ? First
        : new(previous.Value + BlindJump);
}
