using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Core.Replication;
using Failover.Core.Voting;

namespace Failover.Core.Sites;

/// <summary>A site's state and log positions, as reported to the other site.</summary>
/// <param name="State">Null before it has joined the pair.</param>
internal sealed record SiteReport(string Name, SiteState? State, ImmutableArray<SiteReport.Partition> Partitions)
{
    /// <param name="Last">The primary's last entry; null if no primary answers.</param>
    /// <param name="Settled">The primary has adopted its site's current role. After a handover, it accepts no more writes.</param>
    public readonly record struct Partition(PartitionId Id, Position? Last, bool Settled);

    /// <summary>The reporting node's <c>site.first</c>.</summary>
    internal bool IsFirst { get; init; }

    /// <summary>The witness that the reporting node sees: empty if it has none, null if unknown.</summary>
    internal Guid? Witness { get; init; }

    /// <summary>Null while its formation is not known.</summary>
    internal ProtocolLevel? Level { get; init; }

    /// <summary>A new term must exceed this, or its epochs would be lower than those that a restore has asked for.</summary>
    internal long TermFloor { get; init; }

    /// <summary>A restore waits for epochs beyond the current term.</summary>
    internal bool NeedsTerm { get; init; }

    /// <summary>The partitions that have too few live in-sync replicas to accept writes there.</summary>
    internal int BelowMinInSync { get; init; }

    /// <param name="reportOf">A live node's report on its replica of the partition; null if it is down or has none.</param>
    public static SiteReport Of(string name, FormationState? state, Func<NodeId, PartitionId, ReplicaReport?> reportOf)
    {
        var partitions = ImmutableArray.CreateBuilder<Partition>();
        foreach (var (id, view) in state?.Views ?? ImmutableSortedDictionary<PartitionId, View>.Empty)
        {
            var primary = reportOf(view.Primary.Node, id);
            var leads = primary is { Role: ReplicaRole.Primary } && primary.Epoch == view.Epoch;
            partitions.Add(
                new Partition(id, leads ? primary!.Last : null, leads && state!.Site is { } site && site.Suits(view))
            );
        }

        var views = state?.Views.Values ?? [];
        return new SiteReport(state?.Site?.Name ?? name, state?.Site, partitions.ToImmutable())
        {
            Level = state?.Level,
            TermFloor = views.Select(v => SiteState.TermOf(v.IsBelowFloor ? v.Floor : v.Epoch)).DefaultIfEmpty().Max(),
            NeedsTerm = views.Any(v => v.IsBelowFloor && v.Floor > state!.Site?.FirstEpoch),
        };
    }

    /// <summary>Whether every partition has an entry from the current term. An older copy must not take over automatically.</summary>
    public bool IsCurrent =>
        State is { } site && Partitions.All(p => p.Last is { } last && SiteState.TermOf(last.Epoch) == site.Term);

    /// <summary>Whether the other site has handed over, and this one has all of its entries.</summary>
    public bool MaySucceed(SiteReport other) =>
        other.State is { IsCeded: true } ceded
        && ceded.Term == State?.Term
        && other.Partitions.Length == Partitions.Length
        && Partitions.All(own => other.Partitions.Any(p => p.Id == own.Id && p.Settled && p.Last == own.Last));
}
