namespace Failover.Client;

/// <summary>The term of a primary service. An embedded node refuses its writes to that partition once the epoch has ended.</summary>
internal sealed record WriteFence(int Partition, long Epoch)
{
    /// <summary>The fence of the service whose code is running; null outside a service.</summary>
    public static AsyncLocal<WriteFence?> Current { get; } = new();
}
