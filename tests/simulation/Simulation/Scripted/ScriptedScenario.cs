using System.Reflection;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation.Scripted;

/// <summary>A formation, and the steps that drive it into one particular interleaving.</summary>
internal sealed record ScriptedScenario(Scenario Setup, Action<Cluster> Steps)
{
    /// <summary>Two data nodes and a monitor, on a network that loses nothing. There are no clients but the scenario's own.</summary>
    public static readonly Scenario ThreeNodes = new()
    {
        Seed = 0,
        DataNodes = 2,
        MonitorNodes = 1,
        Partitions = 1,
        Durable = true,
        Clients = 0,
        FaultsFor = TimeSpan.Zero,
        Loss = 0,
        Duplication = 0,
        Ordered = true,
        MaxDelay = Ms(1),
        Stragglers = 0,
        ClockSkew = 0,
        RetainedEntries = 1_000,
        BatchEntries = 4_096,
        DiskLatency = Ms(1),
        MinInSync = 1,
        OneStaysDead = false,
        Faults = [],
    };

    /// <summary>Three data nodes and two monitors, so that any two nodes may be down.</summary>
    public static readonly Scenario FiveNodes = ThreeNodes with { DataNodes = 3, MonitorNodes = 2 };

    /// <summary>Any seed must give the same result. The tests use several, so that a scenario that depends on timing fails early.</summary>
    public static readonly ulong[] Seeds = [1, 2, 3];

    /// <summary>Runs before the nodes start.</summary>
    public Action<Cluster>? Before { get; init; }

    /// <summary>Runs once the nodes have started, before the formation exists.</summary>
    public Action<Cluster>? DuringBootstrap { get; init; }

    /// <summary>The scenarios by name: every static property of this type in the assembly.</summary>
    public static IReadOnlyDictionary<string, ScriptedScenario> All =>
        field ??= typeof(ScriptedScenario)
            .Assembly.GetTypes()
            .SelectMany(type => type.GetProperties(BindingFlags.Public | BindingFlags.Static))
            .Where(property => property.PropertyType == typeof(ScriptedScenario))
            .ToDictionary(property => property.Name, property => (ScriptedScenario)property.GetValue(null)!);

    public static TimeSpan Ms(double milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    /// <returns>The first violation, or null. Any other failure is thrown.</returns>
    public Violation? Run(ulong seed, string? mutant = null, Action<string>? log = null)
    {
        Mutant.Active = mutant;
        try
        {
            var cluster = new Cluster(Setup with { Seed = seed }, log);
            Before?.Invoke(cluster);
            cluster.Start(DuringBootstrap);
            Steps(cluster);
            cluster.Finish();
            return null;
        }
        catch (Violation violation)
        {
            return violation;
        }
        finally
        {
            Mutant.Active = null;
        }
    }
}
