namespace Failover.Core.Consensus;

internal enum MemberStage
{
    /// <summary>An operator has added it, and it is receiving its replicas and its vote.</summary>
    Joining,
    Active,

    /// <summary>An operator has removed it, and its replicas and its vote are moving to other nodes.</summary>
    Leaving,

    /// <summary>The entry is kept, so that the node is not readmitted automatically.</summary>
    Removed,
}

/// <summary>A node as the register records it. The record outlives the node's process, so plans can take dead nodes into account.</summary>
internal sealed record MemberRecord(MemberStage Stage, string Zone, bool HasData, bool MayMonitor)
{
    public bool Stays => Stage is MemberStage.Joining or MemberStage.Active;

    public bool IsChanging => Stage is MemberStage.Joining or MemberStage.Leaving;
}

/// <summary>The settings of a node that membership and placement depend on. Its heartbeats carry them.</summary>
internal sealed record NodeProfile(string Zone, bool HasData, bool MayMonitor)
{
    /// <summary>The configured number of copies: 0 for all data nodes, null to follow the formation.</summary>
    public int? Copies { get; init; }

    /// <summary>The setting, which may be <see cref="InSyncMinimum.Auto"/>.</summary>
    public int MinInSync { get; init; } = 1;

    /// <summary>It becomes a member only when an operator adds it. Other nodes join when they start.</summary>
    public bool AwaitsAdd { get; init; }

    public MemberRecord As(MemberStage stage) => new(stage, Zone, HasData, MayMonitor);
}
