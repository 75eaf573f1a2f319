namespace Failover.Bench.SideBySide.Contestants;

/// <summary>A contestant that clients find by Sentinel, as <c>data</c>, and that recovers from one fault after another.</summary>
internal interface ISentinelSystem : IAsyncDisposable
{
    /// <summary>Their ports on loopback.</summary>
    IReadOnlyList<int> Sentinels { get; }

    /// <inheritdoc cref="Contestant.Processes"/>
    IReadOnlyList<int> Processes { get; }

    /// <inheritdoc cref="Contestant.Start"/>
    Task<int> Start(CancellationToken cancellation);

    /// <summary>Waits until all copies are in sync, so that the primary can fail.</summary>
    /// <returns>The primary.</returns>
    Task<int> InSync(CancellationToken cancellation);

    /// <summary>Waits until another server is the primary.</summary>
    Task Replaced(int server, CancellationToken cancellation);

    /// <summary>Starts a killed server with its files.</summary>
    Task Restart(int server);
}
