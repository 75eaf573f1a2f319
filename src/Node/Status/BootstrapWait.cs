using Failover.Core.Detection;
using Failover.Core.Voting;
using static Failover.Node.Status.HealthMessages;

namespace Failover.Node.Status;

/// <summary>Explains why empty nodes do not bootstrap a formation.</summary>
internal static class BootstrapWait
{
    /// <returns>Null if no voter is missing, or if some node already belongs to a formation.</returns>
    public static string? Describe(IEnumerable<NodeId> voters, IReadOnlyDictionary<NodeId, PeerStatus> peerStatuses)
    {
        NodeId[] missing = [.. voters.Where(v => peerStatuses.GetValueOrDefault(v)?.Verdict != Verdict.Alive).Order()];
        if (missing is [] || peerStatuses.Values.Any(status => status.Report?.Formation is not null))
            return null;
        return $"the bootstrap is waiting for every voter, and {Are(missing)} unreachable; start {List(missing)}, or run `failover bootstrap` if this formation is new and has no data anywhere";
    }
}
