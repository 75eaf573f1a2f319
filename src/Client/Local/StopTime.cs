using Akka.Configuration;

namespace Failover.Client.Local;

/// <summary>How long a local node may take to stop before it is killed.</summary>
internal static class StopTime
{
    private static readonly TimeSpan WithoutHandlers = TimeSpan.FromSeconds(10);

    /// <summary>Killing a node during <c>become-standby</c> leaves two applications acting as primary.</summary>
    private static readonly TimeSpan WithHandlers = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan MaxHandlerTimeout = TimeSpan.FromHours(1);

    public static TimeSpan Of(FormationDocument formation) =>
        formation.Settings.Any(setting => setting.Contains("become-standby", StringComparison.Ordinal))
            ? WithHandlers + HandlerTimeout(formation)
            : WithoutHandlers;

    /// <summary>Zero if it is not set or invalid: the nodes have reported that, and the command must still stop them.</summary>
    private static TimeSpan HandlerTimeout(FormationDocument formation)
    {
        if (formation.ValueOf("failover.application.timeout") is not { } text)
            return TimeSpan.Zero;
        try
        {
            var timeout = ConfigurationFactory.ParseString($"timeout = {text}").GetTimeSpan("timeout");
            return timeout > TimeSpan.Zero && timeout <= MaxHandlerTimeout ? timeout : TimeSpan.Zero;
        }
        catch (Exception invalid) when (invalid is FormatException or ArgumentException or OverflowException)
        {
            return TimeSpan.Zero;
        }
    }
}
