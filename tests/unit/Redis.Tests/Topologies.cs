using Failover.Messages;

namespace Failover.Redis.Tests;

/// <summary>Topologies of the data nodes app1 and app2 and the monitor monitor1, whose Redis ports are 7001 to 7003.</summary>
internal static class Topologies
{
    public static readonly string[] All = ["app1", "app2", "monitor1"];

    /// <param name="primaries">By partition.</param>
    public static Topology Of(string[] primaries, params string[] live) =>
        new(default, 9, [.. primaries.Select(name => new NodeId(name))], [.. live.Select(Info)]);

    private static NodeInfo Info(string name) =>
        new(new(name), default, [name == "monitor1" ? NodeInfo.MonitorRole : NodeInfo.DataRole], "", "", "", 0, "")
        {
            Redis = $"redis://127.0.0.1:{7001 + Array.IndexOf(All, name)}",
        };
}
