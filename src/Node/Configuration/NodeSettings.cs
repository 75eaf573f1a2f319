using System.Net;
using Akka.Configuration;
using Failover.Core.Detection;
using Failover.Core.Leases;
using Failover.Core.Memory;
using Failover.Node.Hosting;

namespace Failover.Node.Configuration;

/// <summary>The validated <c>failover { }</c> settings of one node, and the configuration they came from.</summary>
/// <remarks><c>hocon/reference.conf</c> says what each setting means.</remarks>
internal sealed record NodeSettings
{
    public const int MaxPartitions = 1024;
    private const string OwnMachine = "127.0.0.1";

    public required NodeId Node { get; init; }
    public required ImmutableArray<NodeId> Voters { get; init; }
    public required ImmutableArray<string> Roles { get; init; }
    public required int Partitions { get; init; }

    /// <summary>Akka.NET addresses: the seed nodes, and the member to join.</summary>
    public required ImmutableArray<string> Seeds { get; init; }
    public required Core.Consensus.NodeProfile Profile { get; init; }
    public required TimeSpan RebuildAfter { get; init; }
    public required int ConcurrentMoves { get; init; }
    public required string DataDirectory { get; init; }
    public required LeaseOptions Lease { get; init; }
    public required DetectionOptions Detection { get; init; }
    public required ReplicationSettings Replication { get; init; }
    public required TimeSpan AbsenceTimeout { get; init; }

    public required TimeSpan RecoveryWait { get; init; }
    public required TimeSpan RebalanceAfter { get; init; }

    /// <summary>Any value is accepted, and all but <c>manual</c> mean <c>automatic</c>.</summary>
    public string Upgrade => (Config.GetString("failover.upgrade") ?? "").ToLowerInvariant();

    public bool IsUpgradeAutomatic => Upgrade != "manual";
    public required TimeSpan BackOffMin { get; init; }
    public required TimeSpan BackOffMax { get; init; }
    public required TimeSpan HealthBackOff { get; init; }

    /// <summary>The application's health check; null if there is none.</summary>
    public required HealthSettings? Health { get; init; }

    /// <summary>The programs that promote and demote the application; null if there are none.</summary>
    public required HandlerSettings? Handler { get; init; }

    /// <summary>How long this program's services may take to end once their term is lost.</summary>
    public required TimeSpan ServiceStopTimeout { get; init; }
    public required HttpSettings Http { get; init; }

    /// <summary>The host of a second HTTP listener; see <see cref="PbmPort"/>.</summary>
    public required string PbmHost { get; init; }

    /// <summary>0 disables the second HTTP listener.</summary>
    public required int PbmPort { get; init; }
    public required RedisSettings Redis { get; init; }

    /// <summary>The DNS port, on the HTTP host; 0 disables DNS.</summary>
    public required int DnsPort { get; init; }
    public bool HugePages { get; init; }

    /// <summary>Whether the node may serve other machines without credentials.</summary>
    public bool IsInsecure { get; init; }

    public required MemoryBudget Memory { get; init; }
    public required TimeSpan ScriptTime { get; init; }
    public required ServiceSettings Service { get; init; }

    /// <summary>Null if there is no second site.</summary>
    public required SiteSettings? Site { get; init; }
    public required string ProbeHost { get; init; }
    public required int ProbePort { get; init; }

    /// <exception cref="SettingsException">The host is not an IP address.</exception>
    public IPAddress ProbeAddress() =>
        IPAddress.TryParse(ProbeHost, out var address)
            ? address
            : throw new SettingsException($"failover.probe.host must be an IP address, not \"{ProbeHost}\"");

    /// <summary>The IP address that is advertised to peers for <see cref="ProbePort"/>.</summary>
    public required string AnnouncedProbeHost { get; init; }

    /// <summary>The whole configuration, including Akka.NET's settings.</summary>
    public required Config Config { get; init; }

    /// <summary>Alarms for the settings that have no effect.</summary>
    public ImmutableArray<string> Ignored { get; init; } = [];

    public bool HasData => Roles.Contains(Messages.NodeInfo.DataRole);

    public bool MayMonitor => Roles.Contains(Messages.NodeInfo.MonitorRole);

    /// <exception cref="SettingsException">A setting cannot be used.</exception>
    public static NodeSettings From(Config config)
    {
        config.CheckKeys();
        var ignored = config.CheckLists();
        var failover = new SettingsReader(config, "failover");
        var lease = ReadLease(failover);
        var isOpen = failover.Bool("http.enabled");
        var join = JoinSettings.Address(config);
        var roles = config.GetStringList("akka.cluster.roles");
        var seeds = config.GetStringList("akka.cluster.seed-nodes");
        var site = SiteSettings.Read(failover);
        var settings = new NodeSettings
        {
            Node = new NodeId(failover.Name("node")),
            Ignored = ignored,
            Voters = join is null ? [.. failover.Names("voters").Select(v => new NodeId(v))] : [],
            // The first seed may start a cluster of its own, so the member comes first.
            Seeds = join is null ? [.. seeds] : [.. seeds.Prepend(join).Distinct()],
            Profile = new(
                failover.Text("zone") is "" ? "" : failover.Name("zone"),
                roles.Contains(Messages.NodeInfo.DataRole),
                roles.Contains(Messages.NodeInfo.MonitorRole)
            )
            {
                Copies = ReadCopies(failover),
                MinInSync = ReadMinInSync(failover),
                AwaitsAdd = join is not null,
            },
            RebuildAfter = failover.Duration("replication.rebuild-after", "1 s", "365 d"),
            ConcurrentMoves = failover.Int("replication.concurrent-moves", 1, MaxPartitions),
            Roles = [.. roles],
            Partitions = failover.Int("partitions", 1, MaxPartitions),
            DataDirectory = failover.Required("data-dir"),
            Lease = lease,
            Detection = new DetectionOptions
            {
                Interval = lease.Interval,
                Misses = failover.Int("heartbeat.misses", 1, 100),
                Phi = failover.Double("heartbeat.phi", 1, 16),
                HungAfter = failover.Duration("heartbeat.hung-after"),
            },
            Replication = new ReplicationSettings(
                Durable: failover.OneOf("replication.durability", "disk", "memory") == "disk",
                MinInSync: ReadMinInSync(failover),
                ReplicaTimeout: failover.Duration("replication.replica-timeout"),
                SnapshotAfter: new(
                    failover.Text("replication.snapshot-after") == "auto"
                        ? null
                        : failover.Bytes("replication.snapshot-after", "64 KiB", "1 TiB")
                ),
                SwitchoverTimeout: failover.Duration("replication.switchover-timeout")
            ),
            AbsenceTimeout = failover.Duration("monitor.absence-timeout"),
            RecoveryWait = failover.Duration("monitor.recovery-wait", "0 s", "24 h"),
            RebalanceAfter = failover.Duration("monitor.rebalance-after", "1 s", "24 h"),
            BackOffMin = failover.Duration("monitor.back-off.min"),
            BackOffMax = failover.Duration("monitor.back-off.max"),
            HealthBackOff = failover.Duration("monitor.back-off.health"),
            Health = ReadHealth(failover),
            Handler = ReadHandler(failover),
            ServiceStopTimeout = failover.Duration("service.stop-timeout", "10 ms"),
            Http = new HttpSettings(
                Host: isOpen ? failover.Required("http.host") : OwnMachine,
                AnnouncedHost: isOpen ? Announced(failover, "http.host", _ => true) : OwnMachine,
                Port: isOpen ? failover.Int("http.port", 0, 65_535) : 0,
                AuthToken: AccessTokens.Bare(failover.Text("http.auth-token")),
                RequestTimeout: failover.Duration("http.request-timeout"),
                KeyBytes: failover.Bytes("limits.key", "1 B", "1 MiB"),
                ValueBytes: failover.Bytes("limits.value", "1 B", "1 GiB"),
                UpdateEntries: failover.Int("limits.update-entries", 1, 1_000_000),
                BodyBytes: failover.Bytes("limits.body", "1 B", "1 GiB")
            )
            {
                TokenFile = failover.Text("http.token-file"),
                AllowedHosts = [.. failover.Texts("http.allowed-hosts")],
                IsEnabled = isOpen,
                OpensApplicationPorts = failover.Bool("http.open-application-ports"),
            },
            PbmHost = failover.Required("pbm.host"),
            PbmPort = failover.Int("pbm.port", 0, 65_535),
            Redis = new RedisSettings(
                Host: failover.Required("redis.host"),
                AnnouncedHost: Announced(failover, "redis.host", _ => true),
                Port: failover.Int("redis.port", 0, 65_535),
                Tls: failover.Bool("redis.tls"),
                IsCluster: failover.Bool("redis.cluster")
            ),
            Memory = ReadMemory(failover) with { HasTwoSites = site is not null },
            ScriptTime = failover.Duration("limits.script-time", "10 ms"),
            HugePages = failover.Bool("huge-pages"),
            IsInsecure = failover.Bool("insecure"),
            DnsPort = failover.Int("dns.port", 0, 65_535),
            Service = new ServiceSettings(failover.Name("service.name"), failover.Int("service.port", 0, 65_535)),
            Site = site,
            ProbeHost = failover.Required("probe.host"),
            ProbePort = failover.Int("probe.port", 0, 65_535),
            AnnouncedProbeHost = Announced(failover, "probe.host", host => IPAddress.TryParse(host, out _)),
            // Cluster membership advertises this version, unless the configuration overrides it.
            Config = config.WithFallback(
                ConfigurationFactory.ParseString($"akka.cluster.app-version = \"{NodeVersion.Numbers}\"")
            ),
        };
        settings.CheckTogether();
        return settings;
    }

    /// <summary>Whether a host is a wildcard address, which can be bound but not connected to.</summary>
    public static bool IsAny(string host) =>
        host == "*"
        || (IPAddress.TryParse(host, out var ip) && (ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any)));

    private static string Announced(SettingsReader failover, string key, Func<string, bool> isUsable)
    {
        var host = failover.Required(key);
        if (!IsAny(host))
            return host;
        var remoting = new SettingsReader(failover.Config, "akka.remote.dot-netty.tcp");
        string[] known = [remoting.Text("public-hostname"), remoting.Text("hostname")];
        return Array.Find(known, name => name.Length > 0 && !IsAny(name) && isUsable(name))
            ?? throw new SettingsException(
                $"failover.{key} is {host}, which other nodes cannot connect to: set akka.remote.dot-netty.tcp.public-hostname to this machine's IP address"
            );
    }

    private static MemoryBudget ReadMemory(SettingsReader failover)
    {
        var process = MemoryBudget.OfProcess;
        if (failover.Text("limits.memory") == "auto")
            return process;
        var total = failover.Bytes("limits.memory", "64 MiB", "1 PiB");
        Require(
            total <= process.Total,
            $"failover.limits.memory ({total >> 20} MiB) must not exceed the heap of this process ({process.Total >> 20} MiB)"
        );
        return new MemoryBudget(total);
    }

    private static int ReadMinInSync(SettingsReader failover) =>
        failover.Text("replication.min-in-sync") == "auto"
            ? Core.Consensus.InSyncMinimum.Auto
            : failover.Int("replication.min-in-sync", 1, 9);

    private static int? ReadCopies(SettingsReader failover) =>
        failover.Text("replication.copies") switch
        {
            "auto" => null,
            "all" => 0,
            var text when int.TryParse(text, out var copies) && copies is >= 1 and <= 9 => copies,
            var text => throw new SettingsException(
                $"failover.replication.copies is \"{text}\"; it must be all, auto, or between 1 and 9"
            ),
        };

    private static LeaseOptions ReadLease(SettingsReader failover)
    {
        var lease = new LeaseOptions
        {
            Interval = failover.Duration("heartbeat.interval", "5 ms", "10 s"),
            Duration = failover.Duration("heartbeat.lease"),
        };
        try
        {
            lease.Validate();
        }
        catch (ArgumentException invalid)
        {
            throw new SettingsException(invalid.Message);
        }

        return lease;
    }

    private static HealthSettings? ReadHealth(SettingsReader failover)
    {
        var settings = new HealthSettings(
            [.. failover.Texts("health.command")],
            failover.Duration("health.interval", "10 ms"),
            failover.Duration("health.timeout", "10 ms"),
            failover.Int("health.failures", 1, 1000),
            failover.Int("health.recoveries", 1, 1000)
        );
        return settings.Command.IsEmpty ? null : settings;
    }

    private static HandlerSettings? ReadHandler(SettingsReader failover)
    {
        var settings = new HandlerSettings(
            [.. failover.Texts("application.become-primary")],
            [.. failover.Texts("application.become-standby")],
            failover.Duration("application.timeout", "10 ms"),
            failover.Duration("application.wait", "10 ms"),
            failover.Duration("application.repeat", "10 ms"),
            failover.Int("application.failures", 1, 1000),
            failover.Int("application.recoveries", 1, 1000)
        );
        Require(
            settings.BecomePrimary.IsEmpty == settings.BecomeStandby.IsEmpty,
            "failover.application.become-primary and become-standby must be set together"
        );
        return settings.BecomePrimary.IsEmpty ? null : settings;
    }

    private void CheckTogether()
    {
        var voters = $"failover.voters [{string.Join(", ", Voters)}]";
        Require(HasData || MayMonitor, "akka.cluster.roles must contain \"data\", \"monitor\" or both");
        Require(
            Profile.Copies is null or 0 || Profile.Copies >= Profile.MinInSync,
            $"failover.replication.copies ({Profile.Copies}) must not be less than failover.replication.min-in-sync ({Profile.MinInSync})"
        );
        Require(Profile.AwaitsAdd || Voters.Contains(Node), $"{voters} must contain failover.node ({Node})");
        Require(Voters.Distinct().Count() == Voters.Length, $"{voters} contains a duplicate node");
        foreach (var (key, value) in (ReadOnlySpan<(string, TimeSpan)>)[("min", BackOffMin), ("health", HealthBackOff)])
            Require(
                BackOffMax >= value,
                $"failover.monitor.back-off.max ({BackOffMax.TotalMilliseconds} ms) must not be shorter than failover.monitor.back-off.{key} ({value.TotalMilliseconds} ms)"
            );
        Require(
            Lease.Duration > Detection.SilenceAllowed,
            $"failover.heartbeat.lease ({Lease.Duration.TotalMilliseconds} ms) must be longer than the detection timeout given by misses ({Detection.Misses}) and interval ({Lease.Interval.TotalMilliseconds} ms), which is {Detection.SilenceAllowed.TotalMilliseconds} ms"
        );
    }

    private static void Require(bool holds, string otherwise)
    {
        if (!holds)
            throw new SettingsException(otherwise);
    }
}

// csharpier-ignore-start

internal sealed record ReplicationSettings(
    bool Durable, int MinInSync, TimeSpan ReplicaTimeout, CheckpointPolicy SnapshotAfter, TimeSpan SwitchoverTimeout);

/// <summary>The service whose primary this formation elects, under the name that its clients use.</summary>
internal sealed record ServiceSettings(string Name, int Port);

/// <param name="Command">A program and its arguments.</param>
internal sealed record HealthSettings(
    ImmutableArray<string> Command, TimeSpan Interval, TimeSpan Timeout, int Failures, int Recoveries);

/// <param name="BecomePrimary">A program and its arguments, as <paramref name="BecomeStandby"/>.</param>
/// <param name="Wait">How long to wait for the other nodes to demote their applications.</param>
internal sealed record HandlerSettings(
    ImmutableArray<string> BecomePrimary, ImmutableArray<string> BecomeStandby, TimeSpan Timeout, TimeSpan Wait, TimeSpan Repeat,
    int Failures, int Recoveries);

/// <param name="AnnouncedHost">The host that is advertised to peers.</param>
/// <param name="Port">0 disables the Redis server.</param>
internal sealed record RedisSettings(string Host, string AnnouncedHost, int Port, bool Tls = false, bool IsCluster = false)
{
    /// <summary>The URL that is advertised to peers; empty if Redis is disabled.</summary>
    public string Url => Port == 0 ? "" : new UriBuilder(Tls ? "rediss" : "redis", AnnouncedHost, Port).Uri.ToString().TrimEnd('/');
}

/// <param name="AnnouncedHost">The host that is advertised to peers.</param>
internal sealed record HttpSettings(
    string Host, string AnnouncedHost, int Port, string AuthToken, TimeSpan RequestTimeout,
    long KeyBytes, long ValueBytes, int UpdateEntries, long BodyBytes)
{
    private readonly string _generatedToken = System.Security.Cryptography.RandomNumberGenerator.GetHexString(32);

    public string TokenFile { get; init; } = "";
    public ImmutableArray<string> AllowedHosts { get; init; } = [];

    public bool IsEnabled { get; init; }
    public bool OpensApplicationPorts { get; init; }

    public bool RequiresToken => AuthToken.Length > 0 || TokenFile.Length > 0;

    /// <summary>For this node's handlers. With a token file alone, it is one that only this process knows.</summary>
    public string HandlerToken => AuthToken is "" && RequiresToken ? _generatedToken : AuthToken;
}
