using Akka.Configuration;

namespace Failover.Transport.Tests;

/// <summary><c>hocon/reference.conf</c>, which selects the transport, the dispatchers and the scheduler.</summary>
internal static class ReferenceConfig
{
    public static Config Value { get; } =
        ConfigurationFactory.ParseString(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "reference.conf")));
}
