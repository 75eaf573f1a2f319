using Failover.Node.Configuration;

namespace Failover.Fixtures;

internal static class MinimalSettings
{
    /// <summary>The settings that have no default.</summary>
    public static readonly string[] Required =
    [
        "failover.node=app1",
        "failover.voters=[app1, app2, monitor1]",
        "failover.data-dir=data/app1",
        "akka.cluster.roles=[data]",
    ];

    public static NodeSettings With(params string[] settings) =>
        NodeSettings.From(ConfigurationLoader.Load(null, [.. Required, .. settings]));
}
