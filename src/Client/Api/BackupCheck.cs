using Failover.Messages;

namespace Failover.Client.Api;

/// <summary>The result of a first pass over a file, before anything is written.</summary>
internal sealed class BackupCheck
{
    private readonly HashSet<string> _groups = [];
    private MapLine? _last;
    private bool _hasGaps;

    public long Count { get; private set; }

    public long HighestVersion { get; private set; }

    /// <summary>A tail file holds writes of this very formation: importing it is not a restore.</summary>
    public bool IsTail => _last?.PartedAt is not null;

    /// <summary>The lines are the beginning of a backup, and no documented filter explains the missing end.</summary>
    public bool IsTruncated =>
        _last is { Next: not null } && !_hasGaps && (_last.Rest is not { } rest || _groups.Contains(rest));

    /// <summary>Why the file may be incomplete, where a filter or an empty map can be the reason as well.</summary>
    public string? Doubt =>
        _last is null ? "is empty: the map had no keys, or the file is truncated"
        : _last.Next is not null ? "does not end with the backup's last key: it is filtered or truncated"
        : null;

    public void Add(MapLine line)
    {
        var isInValue = _last is { Part: not null } && _last.Next == BackupLinks.To(_last.Key);
        if ((isInValue || line.Part > 1) && (_last?.Key, _last?.Part + 1) != (line.Key, line.Part))
            throw new CommandException(
                $"a part of key '{(isInValue ? _last! : line).Key}' is missing or out of order; nothing was applied"
            );

        _hasGaps = !line.First && (_hasGaps || _last?.Next != BackupLinks.To(line.Key));
        _groups.UnionWith(BackupLinks.Groups.Where(group => BackupLinks.IsIn(group, line.Key, line.Ttl is not null)));
        HighestVersion = Math.Max(HighestVersion, line.Version ?? 0);
        _last = line;
        Count += line.Part > 1 ? 0 : 1;
    }
}
