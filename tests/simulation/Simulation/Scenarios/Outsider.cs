namespace Failover.Simulation.Scenarios;

internal enum OutsiderKind
{
    /// <summary>A node of another formation.</summary>
    Stranger,

    /// <summary>Somebody started a second node with the same configuration.</summary>
    Twin,

    /// <summary>The same, with a copy of the first one's disk.</summary>
    Copy,
}

/// <summary>A process that knows the formation's addresses, and has the name of one of its nodes.</summary>
/// <param name="Index">Whose name.</param>
internal sealed record Outsider(OutsiderKind Kind, int Index, TimeSpan At);
