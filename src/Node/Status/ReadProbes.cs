namespace Failover.Node.Status;

/// <summary>Reads from the partitions as a client would, to find the faults that no heartbeat reports.</summary>
/// <remarks>
/// Each step sends one new read to each primary, rotating through its partitions, so the cost does not grow with their number. A primary
/// that replies to none of its reads counts as silent for all its partitions. One thread drives an instance.
/// </remarks>
/// <param name="read">Completes with whether the partition answered. It never completes if this node's router hangs.</param>
internal sealed class ReadProbes(Func<PartitionId, Task<bool>> read)
{
    private const int MaxInFlight = 8;

    private readonly Dictionary<PartitionId, Probe> _inFlight = [];
    private readonly Dictionary<NodeId, Instant> _silentSince = [];
    private readonly HashSet<PartitionId> _answered = [];
    private IReadOnlyDictionary<PartitionId, NodeId>? _primaries;
    private (NodeId Primary, PartitionId[] Partitions)[] _byPrimary = [];
    private long _turn;

    private sealed record Probe(NodeId Primary, Instant Since, Task<bool> Reply);

    /// <summary>Whether the partition answered between the last two steps.</summary>
    public bool HasAnswered(PartitionId partition) => _answered.Contains(partition);

    public Instant? UnansweredSince(PartitionId partition, NodeId primary) =>
        Instant.Earliest(
            _inFlight.GetValueOrDefault(partition)?.Since,
            _silentSince.TryGetValue(primary, out var since) ? since : null
        );

    /// <param name="primaries">The partitions to read from. The same object must have the same content.</param>
    public void Step(IReadOnlyDictionary<PartitionId, NodeId> primaries, Instant now)
    {
        Collect(primaries);
        _turn++;
        if (!ReferenceEquals(primaries, _primaries))
        {
            _primaries = primaries;
            _byPrimary =
            [
                .. primaries.GroupBy(entry => entry.Value, entry => entry.Key).Select(led => (led.Key, led.ToArray())),
            ];
        }

        foreach (var (primary, led) in _byPrimary)
        {
            var idle = _inFlight.Count == 0 ? led : Array.FindAll(led, partition => !_inFlight.ContainsKey(partition));
            if (idle is [] || led.Length - idle.Length >= MaxInFlight)
                continue;
            var next = idle[_turn % idle.Length];
            _inFlight[next] = new Probe(primary, now, read(next));
            _silentSince.TryAdd(primary, now);
        }
    }

    private void Collect(IReadOnlyDictionary<PartitionId, NodeId> primaries)
    {
        _answered.Clear();
        foreach (var (partition, probe) in _inFlight.ToArray())
        {
            if (probe.Reply is { IsCompletedSuccessfully: true, Result: true })
                _answered.Add(partition);
            if (_answered.Contains(partition) || !primaries.TryGetValue(partition, out var primary))
            {
                _inFlight.Remove(partition);
                _silentSince.Remove(probe.Primary);
                continue;
            }

            // The router retries the read on the new primary.
            if (primary != probe.Primary)
                _silentSince.Remove(probe.Primary);
            _inFlight[partition] = new(primary, probe.Since, probe.Reply.IsCompleted ? read(partition) : probe.Reply);
        }
    }
}
