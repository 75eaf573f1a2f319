using System.Globalization;

namespace Failover.Node.Configuration;

/// <summary>The settings that change what clients observe when nodes disagree. Heartbeats carry them, so none may be a secret.</summary>
internal static class ComparedSettings
{
    /// <summary>Values are normalized, so that <c>1 s</c> equals <c>1000 ms</c>. Settings that the node's roles ignore are left out.</summary>
    public static ImmutableSortedDictionary<string, string> Of(NodeSettings settings)
    {
        Dictionary<string, object> values = new()
        {
            ["partitions"] = settings.Config.GetInt("failover.partitions"),
            ["upgrade"] = settings.Upgrade,
            ["heartbeat.interval"] = settings.Lease.Interval,
            ["heartbeat.lease"] = settings.Lease.Duration,
            ["heartbeat.misses"] = settings.Detection.Misses,
            ["monitor.recovery-wait"] = settings.RecoveryWait,
            ["service.name"] = settings.Service.Name,
            ["limits.key"] = settings.Http.KeyBytes,
            ["limits.value"] = settings.Http.ValueBytes,
            ["limits.body"] = settings.Http.BodyBytes,
            ["limits.update-entries"] = settings.Http.UpdateEntries,
        };
        if (settings.Profile.AwaitsAdd)
            values.Remove("partitions");
        if (settings.HasData)
        {
            values["heartbeat.hung-after"] = settings.Detection.HungAfter;
            values["replication.durability"] = settings.Replication.Durable ? "disk" : "memory";
            if (settings.Profile.Copies is { } copies)
                values["replication.copies"] = copies == 0 ? "all" : copies;
            values["replication.min-in-sync"] = settings.Replication.MinInSync
                is var least
                    and not Core.Consensus.InSyncMinimum.Auto
                ? least
                : "auto";
            values["replication.replica-timeout"] = settings.Replication.ReplicaTimeout;
            values["service.stop-timeout"] = settings.ServiceStopTimeout;
            values["application.wait"] = (object?)settings.Handler?.Wait ?? "no handler";
            foreach (
                var key in (string[])
                    ["logs.source", "logs.store", "logs.directory", "logs.kafka.brokers", "logs.kafka.topic"]
            )
                values[key] = settings.Config.GetString($"failover.{key}");
            values["site.name"] = settings.Site?.Name ?? "none";
        }

        if (settings.Site is not null)
        {
            values["site.takeover"] = settings.Config.GetString("failover.site.takeover");
            values["site.takeover-after"] = settings.Config.GetTimeSpan("failover.site.takeover-after");
        }

        return values.ToImmutableSortedDictionary(v => $"failover.{v.Key}", v => Text(v.Value));
    }

    private static string Text(object value) =>
        value is TimeSpan time
            ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds} ms")
            : string.Create(CultureInfo.InvariantCulture, $"{value}");
}
