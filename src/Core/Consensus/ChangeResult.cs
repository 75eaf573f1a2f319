namespace Failover.Core.Consensus;

internal closed record ChangeResult
{
    public sealed record Next(FormationState State) : ChangeResult;

    /// <summary>The state already satisfies the change.</summary>
    public sealed record Unchanged(FormationState? State) : ChangeResult;

    public sealed record Refused(string Reason) : ChangeResult;
}
