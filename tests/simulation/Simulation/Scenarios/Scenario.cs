namespace Failover.Simulation.Scenarios;

/// <summary>The machines that are lost permanently once the formation has healed.</summary>
internal enum LastLoss
{
    None,

    /// <summary>Its copies must be rebuilt.</summary>
    Node,

    /// <summary>An operator removes it.</summary>
    RemovedNode,
    Zone,
}

/// <summary>Everything that determines a run. The same scenario gives the same run, step by step.</summary>
internal sealed record Scenario
{
    public required ulong Seed { get; init; }
    public required int DataNodes { get; init; }
    public required int MonitorNodes { get; init; }
    public required int Partitions { get; init; }
    public required bool Durable { get; init; }
    public required int Clients { get; init; }
    public required TimeSpan FaultsFor { get; init; }
    public required double Loss { get; init; }
    public required double Duplication { get; init; }
    public required bool Ordered { get; init; }
    public required TimeSpan MaxDelay { get; init; }

    /// <summary>Share of messages that take up to a hundred times longer.</summary>
    public required double Stragglers { get; init; }
    public required double ClockSkew { get; init; }
    public required int RetainedEntries { get; init; }
    public required int BatchEntries { get; init; }
    public required TimeSpan DiskLatency { get; init; }

    /// <summary>The setting, which may be <see cref="InSyncMinimum.Auto"/>.</summary>
    public required int MinInSync { get; init; }

    /// <summary>A primary relies on its lease for two intervals: the longer they are, the more can happen meanwhile.</summary>
    public TimeSpan HeartbeatEvery { get; init; } = TimeSpan.FromMilliseconds(25);

    /// <summary>Few sessions are remembered in some seeds, so that clients are forgotten while they ask again.</summary>
    public int SessionCapacity { get; init; } = 10_000;

    /// <summary>One node stays dead when everything else is healed: the others must do without it.</summary>
    public required bool OneStaysDead { get; init; }

    /// <summary>
    /// When the faults stop, a node is lost permanently, whatever it holds at that moment. No operator forces a failover afterwards.
    /// </summary>
    public bool LosesAnyNode { get; init; }
    public required IReadOnlyList<Fault> Faults { get; init; }

    public IReadOnlyList<Outsider> Outsiders { get; init; } = [];

    /// <summary>Some nodes begin with the release before this one, and are upgraded one after the other.</summary>
    public bool IsUpgrade { get; init; }

    /// <summary>Added to every sync of every disk, also after the faults stop.</summary>
    public TimeSpan SyncTime { get; init; }

    /// <summary>Adds a <see cref="Simulation.Clients.StaleReader"/>.</summary>
    public bool ReadsFromDeposed { get; init; }

    /// <summary>The number of <see cref="Simulation.Clients.QueueWorker"/>s.</summary>
    public int Workers { get; init; }

    /// <summary>Each link has a fixed one-way latency up to this.</summary>
    public TimeSpan Latency { get; init; }

    /// <summary>Before this, the links have none.</summary>
    public TimeSpan LatencyFrom { get; init; }

    /// <summary>Each process draws its own settings, and data nodes run a primary service.</summary>
    public bool MixesSettings { get; init; }

    /// <summary>Each process draws what it has registered, and the Monitor moves primaries accordingly.</summary>
    public bool HasRegistrations { get; init; }

    /// <summary>Each data node has a handler that reports, and a server of a <see cref="Application.ReplicatedApplication"/>.</summary>
    public bool HasApplication { get; init; }

    /// <summary>The first primary sends a heartbeat a second, and relies on each grant for much longer than the others would.</summary>
    public bool HasLongLease { get; init; }

    /// <summary>The shortest that any node is configured with.</summary>
    public TimeSpan RecoveryWait { get; init; } = TimeSpan.FromSeconds(8);

    /// <summary>The one data node whose disk is unreliable.</summary>
    public int BadDisk { get; init; }

    /// <summary>The share of requests that are pipelines of scripts.</summary>
    public double ScriptShare { get; init; }

    /// <summary>The one node whose wall clock is unreliable.</summary>
    public int BadClock { get; init; }

    /// <summary>Data nodes that run, and wait to be added.</summary>
    public int Spares { get; init; }

    /// <summary>0: on every data node.</summary>
    public int Copies { get; init; }
    public int Zones { get; init; } = 1;
    public int ConcurrentMoves { get; init; } = 4;
    public TimeSpan RebuildAfter { get; init; } = TimeSpan.FromMinutes(10);
    public LastLoss LastLoss { get; init; }

    /// <summary>Only the first nodes vote at the bootstrap.</summary>
    public int MaxVoters { get; init; } = int.MaxValue;

    public int Nodes => DataNodes + MonitorNodes;
}
