namespace Failover.Core;

internal static class Durations
{
    public static TimeSpan AtLeast(this TimeSpan value, TimeSpan floor) => value > floor ? value : floor;

    public static TimeSpan AtMost(this TimeSpan value, TimeSpan ceiling) => value < ceiling ? value : ceiling;
}
