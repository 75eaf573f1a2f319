using System.Numerics;

namespace Failover.Messages;

/// <summary>
/// Each line of a backup names the next key by a checksum, and the last names none. So a truncated file ends in a dangling link,
/// while a filtered one also has gaps. A trailer would be a line without a key, and line numbers would make every line differ
/// between two backups.
/// </summary>
internal static class BackupLinks
{
    /// <summary>All later keys have a TTL.</summary>
    public const string Expiring = "expiring";

    /// <summary>All later keys are non-UTF-8.</summary>
    public const string Binary = "binary";

    public const string ExpiringOrBinary = "expiring or binary";

    /// <summary>The groups of keys that the manual of 0.4.0 filters out. That can leave a dangling link and no gap.</summary>
    public static readonly ImmutableArray<string> Groups = [Expiring, Binary, ExpiringOrBinary];

    public static bool IsIn(string group, string key, bool expires) =>
        (group != Binary && expires)
        || (group != Expiring && key.StartsWith("\u001Fbase64 ", StringComparison.Ordinal));

    /// <summary>CRC-32C of the key's UTF-16 code units.</summary>
    public static uint To(string key)
    {
        var crc = uint.MaxValue;
        foreach (var unit in key)
            crc = BitOperations.Crc32C(crc, unit);
        return ~crc;
    }
}
