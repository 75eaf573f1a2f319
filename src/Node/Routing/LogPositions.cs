using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Failover.Core.Voting;
using Failover.Node.Heartbeats;

namespace Failover.Node.Routing;

/// <summary>
/// The latest known log position of each partition, from local replicas and peers' heartbeats. Any request made from now on can only be
/// logged after it. Thread-safe.
/// </summary>
internal sealed class LogPositions(SharedNodeStatus nodeStatus, PeerStatusTable peerStatuses)
{
    /// <summary>A longer list takes too long to build for each response, and exceeds the header limits of common proxies.</summary>
    public const int MaxInOneMark = 128;

    private const int MaxMarkLength = 32_768;

    /// <returns>Null if no position of the partition is known.</returns>
    public Position? Of(PartitionId partition) =>
        nodeStatus.Of(partition) is { Role: Core.Replication.ReplicaRole.Primary } own
            ? own.Last
            : nodeStatus.FurthestOf(partition, peerStatuses.Peers.Values);

    /// <summary>The positions of partitions 0, 1, …, in the format of <c>Failover-Position</c> and <c>Failover-Since</c>.</summary>
    public string Mark(int partitions) =>
        partitions == 1
            ? (Of(new PartitionId(0)) ?? Position.Zero).ToString()
            : string.Join(',', Enumerable.Range(0, partitions).Select(i => Of(new PartitionId(i)) ?? Position.Zero));

    /// <summary>The position of one partition among many.</summary>
    public string Mark(PartitionId partition, int partitions) =>
        $"{partition}/{partitions}={Of(partition) ?? Position.Zero}";

    /// <param name="positions">Indexed by partition. If the header names one partition, the earlier ones are zero.</param>
    public static bool TryParse(string mark, [NotNullWhen(true)] out IReadOnlyList<Position>? positions)
    {
        positions = null;
        if (mark.Length > MaxMarkLength)
            return false;
        var read = new List<Position>();
        if (
            mark.Split('/', '=') is [var partition, _, var only]
            && Number(partition) is < NodeSettings.MaxPartitions and var skipped
        )
        {
            read.AddRange(Enumerable.Repeat(Position.Zero, (int)skipped));
            mark = only;
        }

        foreach (var part in mark.Split(','))
        {
            if (
                part.Split(':') is not [var epoch, var sequence]
                || Number(epoch) is not { } e
                || Number(sequence) is not { } s
            )
                return false;
            read.Add(new Position(new Epoch(e), s));
        }

        positions = read;
        return true;
    }

    private static long? Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
