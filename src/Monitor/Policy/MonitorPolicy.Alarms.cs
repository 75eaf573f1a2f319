namespace Failover.Monitor.Policy;

/// <summary>Raises each alarm once, and in one message for all partitions that a step raises it for.</summary>
public sealed partial class MonitorPolicy
{
    private readonly Dictionary<PartitionId, string> _alarms = [];
    private readonly List<(PartitionId Partition, string Message)> _raised = [];

    private void RaiseAlarm(PartitionId partition, string message)
    {
        if (_alarms.GetValueOrDefault(partition) == message)
            return;
        _alarms[partition] = message;
        _raised.Add((partition, message));
    }

    private void EmitAlarms(ICollection<PolicyEffect> effects)
    {
        if (_raised.Count == 0)
            return;
        foreach (var same in _raised.GroupBy(alarm => alarm.Message, alarm => alarm.Partition))
            effects.Add(new PolicyEffect.Alarm($"{Phrases.Partitions(same)}: {same.Key}"));
        _raised.Clear();
    }
}
