namespace Failover.Client.Api;

/// <summary>Wording that exports and imports share.</summary>
internal static class Backup
{
    public const string WroteInPlace =
        "not all nodes are upgraded, so large collections were written in place instead of being replaced atomically";

    public static string Keys(long count) => count == 1 ? "1 key" : $"{count} keys";
}
