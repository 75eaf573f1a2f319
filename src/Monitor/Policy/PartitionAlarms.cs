namespace Failover.Monitor.Policy;

/// <summary>Raises each alarm once. Partitions that get the same alarm in one step share a message.</summary>
internal sealed class PartitionAlarms
{
    private readonly Dictionary<PartitionId, string> _current = [];
    private readonly List<(PartitionId Partition, string Message)> _raised = [];

    public void Raise(PartitionId partition, string message)
    {
        if (_current.GetValueOrDefault(partition) == message)
            return;
        _current[partition] = message;
        _raised.Add((partition, message));
    }

    public void Clear(PartitionId partition) => _current.Remove(partition);

    public void Emit(ICollection<PolicyEffect> effects)
    {
        if (_raised.Count == 0)
            return;
        foreach (var same in _raised.GroupBy(alarm => alarm.Message, alarm => alarm.Partition))
            effects.Add(new PolicyEffect.Alarm($"{ListFormatting.Partitions(same)}: {same.Key}"));
        _raised.Clear();
    }
}
