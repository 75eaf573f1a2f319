using Failover.Messages;

namespace Failover.Client.Api;

/// <summary>The result of a first pass over a file, before anything is written.</summary>
internal sealed class BackupCheck
{
    private readonly HashSet<string> _groups = [];
    private MapLine? _last;
    private bool _hasGaps;
    private string? _keyAfterGap;

    public long Count { get; private set; }

    public long HighestVersion { get; private set; }

    /// <summary>A tail file holds this formation's own writes, so importing it is not a restore.</summary>
    public bool IsTail => _last?.PartedAt is not null;

    /// <summary>Why the file is not a whole backup; null if it is, or if that cannot be known.</summary>
    public string? Defect =>
        _last switch
        {
            null => "is empty",
            { Next: null } when Count == 0 => "is empty",
            { Crc: not null } when _keyAfterGap is not null =>
                $"was filtered or reordered: the line before key '{_keyAfterGap}' is not the exported one",
            { Next: not null } when _last.Crc is not null || !MayBeFiltered =>
                $"is truncated after {Backup.Keys(Count)}",
            _ => null,
        };

    /// <summary>The last line links to a missing key. In a backup without checksums, a filter may be the cause.</summary>
    public bool LacksEnd => _last?.Next is not null;

    /// <summary>The key in whose value the file ends; null if its last value is complete.</summary>
    public string? IncompleteKey =>
        _last is { Part: not null } && _last.Next == BackupLinks.To(_last.Key) ? _last.Key : null;

    private bool MayBeFiltered => _hasGaps || (_last?.Rest is { } rest && !_groups.Contains(rest));

    public void Add(MapLine line)
    {
        if ((IncompleteKey is not null || line.Part > 1) && (_last?.Key, _last?.Part + 1) != (line.Key, line.Part))
            throw new CommandException(
                $"a part of key '{IncompleteKey ?? line.Key}' is missing or out of order; nothing was applied"
            );
        if (_last is not null && _last.Crc is null != line.Crc is null)
            throw new CommandException(
                $"key '{(line.Crc is null ? line : _last).Key}' has no checksum, unlike other lines (--ignore-checksums imports an edited backup); nothing was applied"
            );

        var isLinked = line.First ? _last?.Next is null : _last?.Next == BackupLinks.To(line.Key);
        _keyAfterGap ??= isLinked ? null : line.Key;
        _hasGaps = !line.First && (_hasGaps || !isLinked);
        foreach (var group in BackupLinks.Groups)
        {
            if (BackupLinks.IsIn(group, line.Key, line.Ttl is not null))
                _groups.Add(group);
        }

        HighestVersion = Math.Max(HighestVersion, line.Version ?? 0);
        _last = line;
        Count += line.Part > 1 || line.IsReserved ? 0 : 1;
    }
}
