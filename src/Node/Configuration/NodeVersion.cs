using System.Reflection;

namespace Failover.Node.Configuration;

internal static class NodeVersion
{
    /// <summary>The program's version, such as <c>0.2.0</c>, or <c>0.2.0-alpha.0.12</c> twelve commits after the last release.</summary>
    public static string Text { get; } =
        typeof(NodeVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;

    /// <summary>Major, minor and patch only, as Akka.NET requires.</summary>
    public static string Numbers { get; } = typeof(NodeVersion).Assembly.GetName().Version!.ToString(3);
}
