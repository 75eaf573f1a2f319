using System.Runtime.InteropServices;
using Failover.Core.Voting;
using Failover.Node.Metrics;
using Failover.Node.Sites;

namespace Failover.Node.Http;

/// <summary>Gauges from a node's snapshot. They are rebuilt for each scrape, so a departed peer leaves no stale series.</summary>
internal sealed class SnapshotMetrics
{
    private static readonly string[] Roles =
        "starting candidate joining standby promoting primary draining failed unknown".Split(' ');

    private readonly MetricsRegistry _registry = new();
    private readonly NodeSnapshot _now;
    private readonly NodeView[] _peers;
    private readonly ReplicaDocument[] _replicas;

    private SnapshotMetrics(INodeService node)
    {
        _now = node.Current;
        _peers = [.. _now.Nodes.Where(n => n.Node != node.Self)];
        _replicas = [.. _now.Nodes.Where(n => n.Node == node.Self).SelectMany(n => n.Replicas)];
    }

    /// <param name="site">Null if there is only one.</param>
    public static MetricsRegistry Of(INodeService node, SiteDocument? site = null)
    {
        var metrics = new SnapshotMetrics(node);
        metrics.AddPartitions(node);
        metrics.AddReplicas(node);
        metrics.AddPeers();
        metrics.AddNode(node);
        metrics.AddApplication(node);
        metrics.AddProcess(node);
        if (site is not null)
            metrics.AddSite(site);
        return metrics._registry;
    }

    private void AddPartitions(INodeService node)
    {
        void Add(string name, string help, Func<PartitionView, double?> figure) =>
            Gauge(name, help, _now.Partitions, figure, ("partition", p => $"{p.Partition}"));

        Add("leader_epoch", "Epoch of the partition's view, as known to this node.", p => p.Epoch.Value);
        Add(
            "leader_heartbeat_age_seconds",
            "Age of the last heartbeat of the partition's primary; 0 on the primary itself.",
            p => p.Primary == node.Self ? 0 : Array.Find(_peers, n => n.Node == p.Primary)?.HeartbeatAge?.TotalSeconds
        );
        Add(
            "failover_in_sync_replicas",
            "Number of replicas that hold every acknowledged write of the partition, including the primary.",
            p => p.InSync.Length
        );
        Add("failover_partition_serving", "Whether the partition has a serving primary, as seen by this node.", p =>
            p.Answers ? 1 : 0
        );
        Gauge(
            "failover_outage_partitions",
            "Partitions whose requests fail through this node, by cause; GET /health has the details.",
            Enum.GetValues<OutageCause>(),
            cause => _now.Outages.Where(o => o.Diagnosis.Cause == cause).Sum(o => o.Partitions.Length),
            ("cause", HealthMessages.Name)
        );
    }

    private void AddReplicas(INodeService node)
    {
        void Add(string name, string help, Func<ReplicaDocument, double?> figure) =>
            Gauge(name, help, _replicas, figure, ("partition", r => $"{r.Partition}"));

        Add("leader_status", "Whether this node is the partition's primary and serves (1) or not (0).", r =>
            RoleChecks.Of(_now, node.Self, new(r.Partition)).IsPrimary ? 1 : 0
        );
        Add("failover_replica_position", "Sequence number of the last log entry in this node's replica.", r =>
            r.Position.Sequence
        );
        Add(
            "failover_replica_commit_position",
            "Sequence number of the last log entry that this node's replica knows to be committed.",
            r => r.Commit
        );
        Add(
            "failover_lease_remaining_seconds",
            "Time remaining on this node's primary lease if no further heartbeat renews it.",
            r => r.LeaseRemainingMs / 1_000
        );
        Gauge(
            "failover_replica_role",
            "1 for the role that this node's replica reports, 0 for the others.",
            _replicas.SelectMany(r => Roles, (r, role) => (r.Partition, Role: role, Is: r.Reported == role)),
            r => r.Is ? 1 : 0,
            ("partition", r => $"{r.Partition}"),
            ("role", r => r.Role)
        );
        Gauge(
            "failover_replica_lag_entries",
            "Replication lag of a node's replica behind the primary, in log entries.",
            _now.Nodes.SelectMany(n => n.Replicas, (n, r) => (n.Node, r.Partition, r.Lag)),
            r => r.Lag,
            ("partition", r => $"{r.Partition}"),
            ("node", r => r.Node.Value)
        );
    }

    private void AddPeers()
    {
        void Add(string name, string help, Func<NodeView, double?> figure) =>
            Gauge(name, help, _peers, figure, ("peer", n => n.Node.Value));

        Add("failover_suspicion_phi", "Phi-accrual suspicion level of a peer.", n => n.Phi);
        Add("failover_peer_heartbeat_age_seconds", "Age of a peer's last heartbeat.", n =>
            n.HeartbeatAge?.TotalSeconds
        );
        Add("failover_peer_round_trip_seconds", "Median round-trip time of recent heartbeats to a reachable peer.", n =>
            n.RoundTrip?.TotalSeconds
        );
        Add("failover_peer_reachable", "Whether a peer is reachable (1) or not (0).", n =>
            n.Reachability == "reachable" ? 1 : 0
        );
        Gauge(
            "failover_probe_state",
            "1 for the current state of the liveness probe to a peer.",
            _peers,
            _ => 1,
            ("peer", n => n.Node.Value),
            ("state", n => n.Probe)
        );
    }

    private void AddNode(INodeService node)
    {
        Gauge("failover_formation_version", "Version of the formation state known to this node.", _now.Version);
        Gauge("failover_paused", "Whether automatic failover is paused (1) or not (0).", _now.Paused ? 1 : 0);
        Gauge(
            "failover_node_problems",
            "Number of problems that this node reports about itself; GET /health lists them.",
            _now.Problems.Length
        );
        Gauge(
            "failover_alarms",
            "Conditions in the formation that need an operator, such as tail files or repeated failovers; GET /cluster lists them.",
            _now.Alarms.Length
        );
        Gauge(
            "failover_differing_settings",
            "Settings that differ between live nodes; GET /cluster lists them.",
            _now.Notices.Count()
        );
        var backupAge = _registry.Create.CreateGauge(
            "failover_backup_age_seconds",
            "Time since a backup of the formation was last stored; absent if none was.",
            new Prometheus.GaugeConfiguration { SuppressInitialValue = true }
        );
        if (_now.BackupAge is { } age)
            backupAge.Set(age.TotalSeconds);
        Gauge(
            "failover_node_slow",
            "Whether a node is slow (1) or not (0), as seen by this node; GET /cluster has the evidence.",
            _now.Nodes,
            n => n.Slow is null ? 0 : 1,
            ("node", n => n.Node.Value)
        );
        Gauge(
            "failover_node_maintenance",
            "Whether this node is in maintenance.",
            _now.Nodes.Any(n => n.Node == node.Self && n.Maintenance) ? 1 : 0
        );
    }

    private void AddApplication(INodeService node)
    {
        var own = _now.Nodes.Where(n => n.Node == node.Self).Select(n => n.Application).OfType<ApplicationDocument>();
        Gauge(
            "failover_application_serving",
            "Whether this node's application is the primary and accepts writes (1) or not (0).",
            own,
            a => a.Serving ? 1 : 0,
            ("node", _ => node.Self.Value)
        );
        Gauge(
            "failover_application_eligible",
            "Whether this node's application has every acknowledged write and may be promoted (1) or not (0).",
            own,
            a => a.Eligible ? 1 : 0,
            ("node", _ => node.Self.Value)
        );
        Gauge(
            "failover_application_lag",
            "How far this node's application is behind its primary; in bytes with the included handlers.",
            own,
            a => a.Lag,
            ("node", _ => node.Self.Value)
        );
    }

    private void AddSite(SiteDocument site)
    {
        void Add(string name, string help, double? value) =>
            Gauge(name, help, [site.Site], _ => value, ("site", name => name));

        Add("failover_site_active", "Whether this node's site is the active one.", site.Active == site.Site ? 1 : 0);
        Add("failover_site_term", "Term of the active site, as known to this node.", site.Term);
        Add(
            "failover_site_lag",
            "On the active site, the maximum number of entries that a takeover would lose. On the following site, the entries known to be missing.",
            site.Lag
        );
        Add(
            "failover_site_lag_seconds",
            "Age of the latest point in time up to which this site has all writes.",
            site.LagSeconds
        );
        Add("failover_site_tails", "Files containing writes that never reached the other site.", site.Tails.Count);
    }

    private void AddProcess(INodeService node)
    {
        Gauge(
            "failover_build_info",
            "Always 1; the labels carry build information.",
            [node.Self.Value],
            _ => 1,
            ("version", _ => NodeVersion.Text),
            ("runtime", _ => RuntimeInformation.FrameworkDescription),
            ("node", self => self)
        );
        Gauge("process_resident_memory_bytes", "Resident memory size in bytes.", Environment.WorkingSet);
        Gauge(
            "failover_managed_heap_bytes",
            "Managed heap size in bytes, including objects not yet collected.",
            GC.GetTotalMemory(forceFullCollection: false)
        );
        _registry
            .Create.CreateCounter("process_cpu_seconds_total", "Total user and system CPU time spent in seconds.")
            .IncTo(Environment.CpuUsage.TotalTime.TotalSeconds);
        _registry
            .Create.CreateCounter(
                "failover_allocated_bytes_total",
                "Total bytes allocated on the managed heap since the process started."
            )
            .IncTo(GC.GetTotalAllocatedBytes());
        _registry
            .Create.CreateCounter(
                "failover_gc_pause_seconds_total",
                "Total time for which garbage collections have stopped the process."
            )
            .IncTo(GC.GetTotalPauseDuration().TotalSeconds);
    }

    private void Gauge(string name, string help, double value) => _registry.Create.CreateGauge(name, help).Set(value);

    /// <summary>One series for each item that has a value.</summary>
    private void Gauge<T>(
        string name,
        string help,
        IEnumerable<T> items,
        Func<T, double?> figure,
        params (string Name, Func<T, string> Value)[] labels
    )
    {
        var gauge = _registry.Create.CreateGauge(name, help, [.. labels.Select(l => l.Name)]);
        foreach (var item in items)
        {
            if (figure(item) is { } value)
                gauge.WithLabels([.. labels.Select(l => l.Value(item))]).Set(value);
        }
    }
}
