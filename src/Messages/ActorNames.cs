using System.Globalization;

namespace Failover.Messages;

/// <summary>Where each actor of a node is found below <c>/user</c>. The same on every node, so that peers need no look-up.</summary>
internal static class ActorNames
{
    /// <summary>The actor system's name: part of every address.</summary>
    public const string System = "failover";

    public const string Directory = "directory";

    public const string Voter = "voter";

    public const string Router = "router";

    public const string Monitor = "monitor";

    public const string StandIn = "stand-in";

    /// <summary>Where clients ask; registered with the cluster's receptionist.</summary>
    public const string Desk = "desk";

    /// <summary>On data nodes: what follows the primary of partition 0.</summary>
    public const string Application = "application";

    /// <summary>On data nodes: what follows this partition's primary.</summary>
    public static string Following(PartitionId partition) =>
        partition.Value == 0
            ? Application
            : string.Create(CultureInfo.InvariantCulture, $"{Application}-{partition.Value}");

    public static string Data(PartitionId partition) =>
        string.Create(CultureInfo.InvariantCulture, $"data-{partition.Value}");

    /// <summary>On every node: the way to an actor of the program's that runs on the primary.</summary>
    public static string Proxy(string name) => $"primary-{name}";
}
