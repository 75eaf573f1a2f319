using System.Globalization;

namespace Failover.Messages;

/// <summary>The names of a node's actors under <c>/user</c>. They are the same on every node, so peers need no lookup.</summary>
internal static class ActorNames
{
    /// <summary>The actor system's name: part of every address.</summary>
    public const string System = "failover";

    public const string Directory = "directory";

    public const string Voter = "voter";

    public const string Router = "router";

    public const string Monitor = "monitor";

    public const string StandIn = "stand-in";

    /// <summary>The gateway for client requests, registered with the cluster receptionist.</summary>
    public const string Gateway = "desk";

    /// <summary>On data nodes: the actor that tracks the primary of partition 0 for the application.</summary>
    public const string Application = "application";

    /// <summary>On data nodes: the actor that tracks this partition's primary.</summary>
    public static string Following(PartitionId partition) =>
        partition.Value == 0
            ? Application
            : string.Create(CultureInfo.InvariantCulture, $"{Application}-{partition.Value}");

    public static string Data(PartitionId partition) =>
        string.Create(CultureInfo.InvariantCulture, $"data-{partition.Value}");

    /// <summary>On every node: the proxy for an application actor that runs on the primary.</summary>
    public static string Proxy(string name) => $"primary-{name}";
}
