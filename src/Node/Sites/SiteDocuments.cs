using System.Text.Json.Serialization;
using Failover.Core.Sites;

namespace Failover.Node.Sites;

// The JSON documents for the other site and for operators: members may be added, never renamed.
// csharpier-ignore-start

/// <param name="Active">The active site, as known to this site; null if unknown.</param>
/// <param name="Following">The site that this site replicates; null if this site is active.</param>
/// <param name="Lag">On the active site, the unconfirmed entries: the most that a takeover would lose. On the following site, the entries known to be missing. Null if unknown.</param>
/// <param name="LagSeconds">This site has every write acknowledged up to this many seconds ago; null on the active site.</param>
/// <param name="LastHeard">Seconds since the other site last responded to this node.</param>
/// <param name="Other">The other site's name; null before the first contact.</param>
/// <param name="OtherNodes">Addresses of the other site's nodes.</param>
/// <param name="Granted">The term for which the requesting site is granted time, counted from its request.</param>
/// <param name="Witness">The identity of the witness that this node sees; all zeros if it has none.</param>
/// <param name="Level">The formation's protocol level.</param>
/// <param name="BelowMinInSync">The number of partitions with fewer live in-sync replicas than <c>min-in-sync</c>.</param>
internal sealed record SiteDocument(
    string Site, string? Active, long Term, string? Following, long? Lag, double? LagSeconds, double? LastHeard,
    IReadOnlyList<SitePartitionDocument> Partitions, IReadOnlyList<string> Tails, IReadOnlyList<string> Nodes,
    Guid? Pair, bool Ceded, long? Granted = null, string? Other = null, IReadOnlyList<string>? OtherNodes = null,
    bool First = false, Guid? Witness = null, AgreedWitness? AgreedWitness = null, bool? OddTerms = null, int Level = 0,
    int BelowMinInSync = 0);

/// <param name="Epoch">Epoch of the last entry; null if no primary responds.</param>
internal sealed record SitePartitionDocument(int Partition, long? Epoch, long? Sequence, bool Settled);

/// <param name="TakeoverAfter">Seconds for which the grant forbids a takeover; null if not stated.</param>
/// <param name="StopsWithin">Seconds for which the requesting site's services may keep running after that.</param>
internal sealed record GrantRequest(
    string Site, Guid Pair, long Term, double? TakeoverAfter = null, double? StopsWithin = null, AgreedWitness? Witness = null);

internal sealed record HandOverRequest(string? To = null);
// csharpier-ignore-end

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(SiteDocument))]
[JsonSerializable(typeof(GrantRequest))]
[JsonSerializable(typeof(HandOverRequest))]
internal sealed partial class SiteDocuments : JsonSerializerContext
{
    /// <summary>Converts the other site's document to the report that the coordinator needs.</summary>
    public static SiteReport ReportOf(SiteDocument document) =>
        new(
            document.Site,
            document is { Active: { } active, Pair: { } pair }
                ? new SiteState(document.Site, document.Term, active, new FormationId(pair))
                {
                    IsCeded = document.Ceded,
                    Witness = document.AgreedWitness,
                    OddTerms = document.OddTerms,
                }
                : null,
            [
                .. document.Partitions.Select(p => new SiteReport.Partition(
                    new PartitionId(p.Partition),
                    p is { Epoch: { } epoch, Sequence: { } sequence } ? new Position(new Epoch(epoch), sequence) : null,
                    p.Settled
                )),
            ]
        )
        {
            IsFirst = document.First,
            Witness = document.Witness,
            BelowMinInSync = document.BelowMinInSync,
            Level = document.Partitions.Count > 0 ? new(document.Level) : null,
        };
}
