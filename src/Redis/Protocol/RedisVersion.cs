namespace Failover.Redis.Protocol;

internal static class RedisVersion
{
    /// <summary>The version that the server reports. Clients choose their commands by it.</summary>
    public const string Text = "7.2.0";
}
