using Failover.Core.Detection;
using Failover.Core.Voting;

namespace Failover.Node.Status;

/// <summary>Decides when a node without a majority rejects its clients.</summary>
/// <remarks>
/// The node cannot tell whether it is cut off or the others are down. It assumes the former, because clients lose nothing by looking
/// elsewhere. Reads no clock. One thread drives an instance, and any thread reads the results.
/// </remarks>
internal sealed class IsolationDetector
{
    /// <summary>Longer than a failover or a pause of the other nodes, and far shorter than the request timeout.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    /// <summary>Nodes that are started together do not come up at the same moment.</summary>
    public static readonly TimeSpan StartupGrace = TimeSpan.FromSeconds(5);

    private Instant? _steppedAt;
    private TimeSpan _withoutMajority;

    public bool HasMajority { get; private set; }

    public bool IsIsolated { get; private set; }

    /// <param name="outages">See <see cref="OutageDetector.Outages"/>.</param>
    public void Step(PartitionDiagnostics evidence, IReadOnlyList<Outage>? outages, Instant now)
    {
        // A pause of this process says nothing about the others.
        var elapsed = (now - (_steppedAt ?? now)).AtMost(OutageDetector.StepEvery * 2);
        _steppedAt = now;
        HasMajority = evidence.VoterConfiguration.IsMajority(node =>
            evidence.PeerStatuses.GetValueOrDefault(node) is { Verdict: Verdict.Alive }
        );
        _withoutMajority = HasMajority ? TimeSpan.Zero : _withoutMajority + elapsed;

        // A node that still reaches a serving primary can forward requests to it.
        IsIsolated = evidence.State is { } state
            ? _withoutMajority >= Grace && Blocked(outages) >= state.Views.Count
            : _withoutMajority >= StartupGrace;
    }

    private static int? Blocked(IReadOnlyList<Outage>? outages) =>
        outages?.Where(outage => outage.Diagnosis.BlocksReads).Sum(outage => outage.Partitions.Length);
}
