using System.Globalization;
using Failover.Core.Consensus;
using Failover.Core.Voting;

namespace Failover.Node.Http;

/// <summary>Turns the node's snapshot into the documents clients read.</summary>
internal static class Views
{
    // The arguments are grouped into lines like the members of the documents.
    // csharpier-ignore-start

    public static ClusterDocument Cluster(NodeSnapshot now, NodeId self) =>
        new(self.Value, now.Formation?.ToString(), now.Version, now.Paused, now.Monitor?.Value, now.Leader,
            [.. now.Nodes.Select(Node)], [.. now.Partitions.Select(Partition)], Names(now.Voters),
            Problems(now), now.Alarms, now.Level, Names(now.LevelHeldBy),
            Leases: now.Leases.Holders is { Count: > 0 } holders ? holders : null,
            Outages: NullIfEmpty(now.Outages.Select(Outage)), Notices: NullIfEmpty(now.Notices.Concat(now.OtherNotices)),
            Copies: now.Copies);

    public static VotersDocument Voters(NodeSnapshot now) =>
        new(now.Version, Names(now.Voters), Names(now.PreviousVoters), FormationState.MajorityOf(now.Voters.Length));

    public static HistoryDocument History(NodeSnapshot now) =>
        new([.. now.History.Select(h => new HistoryEvent(
            h.Version, Time(h.At), h.Kind, h.Partition?.Value, h.Epoch.Value, h.From?.Value, h.To?.Value, h.Reason,
            h.Evidence, h.PhasesMs.IsEmpty ? null : h.PhasesMs))]);

    public static SamplesDocument Samples(MetricsHistory hour)
    {
        var (samples, gaps) = hour.Read();
        return new(
            [.. samples.Select(s => new SampleDocument(
                Time(s.At), Math.Round(s.Writes, 1), Milliseconds(s.WriteTime, 2), s.Memory is { } share ? Math.Round(share, 3) : null,
                s.Lag))],
            [.. gaps.Select(g => new GapDocument(Time(g.From), g.To is { } end ? Time(end) : null))]);
    }

    public static SystemStatus System(NodeSnapshot now)
    {
        var first = now.Partitions.FirstOrDefault();
        var healthy = now.Nodes.Count(IsHealthy);
        var serving = now.Partitions.Count(p => p.Answers);
        var isWell = serving == now.Partitions.Length && healthy == now.Nodes.Length && Problems(now) is [];
        return new(
            serving == 0 ? "down" : isWell ? "healthy" : "degraded",
            now.Formation?.ToString(), now.Version, !now.Paused, now.Monitor?.Value, first?.Primary?.Value, first?.Epoch.Value ?? 0,
            now.Nodes.Length, healthy, [.. now.Partitions.Select(Partition)], Problems(now));
    }

    public static FailoverStatus Failover(NodeSnapshot now, NodeId self, PartitionId partition, string instance)
    {
        var check = RoleChecks.Of(now, self, partition);
        var primary = check.View?.Primary;
        var age = primary == self ? TimeSpan.Zero : now.Nodes.FirstOrDefault(n => n.Node == primary)?.HeartbeatAge;
        return new(
            self.Value, instance, check.IsPrimary, check.Replica?.Reported ?? "none", check.View?.Epoch.Value ?? 0, partition.Value,
            Milliseconds(age), check.Replica?.Position, now.Application);
    }

    /// <summary>The store's health document. Its node list excludes this node; its counts include it.</summary>
    /// <param name="timeout">How long a request is held. The router retries once a second, so this gives the number of retries.</param>
    public static StoreHealth Store(NodeSnapshot now, NodeId self, TimeSpan timeout)
    {
        var total = Math.Max(now.Voters.Length, now.Nodes.Length);
        var healthy = now.Nodes.Count(IsHealthy);
        var required = FormationState.MajorityOf(now.Voters.Length);
        var voters = now.Nodes.Count(n => n.Reachability == "reachable" && now.Voters.Contains(n.Node));
        var serves = now.Partitions.Length > 0 && now.Partitions.All(p => p.Serving);
        var writable = serves && now.Outages is [];
        var others = now.Nodes.Where(n => n.Node != self && n.Http is not null);
        return new(
            Unhealthy(now).Count > 0 ? "unhealthy" : writable && healthy == total ? "healthy" : "degraded",
            new(
                ReplicationEnabled: now.Nodes.Count(n => n.Roles.Contains("data")) > 1,
                TotalNodes: total, HealthyNodes: healthy, UnhealthyNodes: total - healthy, RequiredForQuorum: required,
                // A serving primary implies a majority, whichever nodes are reachable from here.
                HasQuorum: serves || voters >= required,
                CanAcceptWrites: writable, AutomaticFailoverEnabled: !now.Paused, RetryAttempts: (int)timeout.TotalSeconds,
                [.. others.Select(n => new StoreNode($"{n.Http}/kv-store/v1", IsHealthy(n)))]));
    }

    private static NodeDocument Node(NodeView node) =>
        new(node.Node.Value, node.Roles, node.Address, node.Http, node.Status, node.Reachability,
            Milliseconds(node.HeartbeatAge), double.IsFinite(node.Phi) ? Math.Round(node.Phi, 2) : double.MaxValue,
            node.Probe, node.Maintenance, node.Version, node.Replicas,
            node.IsStopped, Milliseconds(node.RoundTrip, 2), node.Zone, node.Stage is "active" ? null : node.Stage, node.Slow,
            node.Counters?.Memory?.Select(share => new MemoryDocument(share.Name, share.Used, share.Limit)).ToArray(), node.Application);

    private static PartitionDocument Partition(PartitionView partition) =>
        new(partition.Partition.Value, partition.Epoch.Value, partition.Primary?.Value, Names(partition.InSync), partition.Answers);

    private static OutageDocument Outage(Outage outage) =>
        new(HealthMessages.Name(outage.Diagnosis.Cause), [.. outage.Partitions.Select(p => p.Value)], !outage.Diagnosis.BlocksReads,
            Time(DateTimeOffset.FromUnixTimeMilliseconds(outage.Since.UnixMilliseconds)),
            $"{HealthMessages.Partitions(outage.Partitions)}: {outage.Diagnosis.Reason}", outage.Diagnosis.Advice);
    // csharpier-ignore-end

    /// <summary>Why the health check fails; empty when it passes.</summary>
    public static IReadOnlyList<string> Unhealthy(NodeSnapshot now) =>
        now.Formation is null && now.Problems.IsEmpty
            ? ["the formation is not known yet"]
            : [.. now.Problems, .. now.Outages.Where(o => o.Diagnosis.FailsHealthCheck).Select(HealthMessages.Line)];

    /// <summary>The outages that a health check reports without failing.</summary>
    public static IReadOnlyList<string> Degraded(NodeSnapshot now) =>
        [.. now.Outages.Where(o => !o.Diagnosis.FailsHealthCheck).Select(HealthMessages.Line)];

    public static IReadOnlyList<T>? NullIfEmpty<T>(IEnumerable<T> items) =>
        items.ToArray() is [_, ..] some ? some : null;

    private static string[] Problems(NodeSnapshot now) => [.. now.Problems, .. now.Outages.Select(HealthMessages.Line)];

    public static string Time(DateTimeOffset at) =>
        at.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    private static string[] Names(IEnumerable<NodeId> nodes) => [.. nodes.Select(n => n.Value)];

    private static bool IsHealthy(NodeView node) => node.Status == "up" && node.Reachability == "reachable";

    public static double? Milliseconds(TimeSpan? time, int digits = 1) =>
        time is { } value ? Math.Round(value.TotalMilliseconds, digits) : null;
}
