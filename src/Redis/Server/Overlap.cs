using System.Collections.Frozen;
using Failover.Redis.Commands;
using Failover.Redis.Execution;

namespace Failover.Redis.Server;

internal enum Access : byte
{
    /// <summary>Reads one key.</summary>
    Read,

    /// <summary>May read keys of other partitions, so no write overlaps with it.</summary>
    WideRead,

    /// <summary>Writes one key.</summary>
    Write,

    /// <summary>A script, a transaction or a write to several keys, which overlaps with nothing.</summary>
    WideWrite,
}

/// <summary>How a unit may overlap with its neighbours in other partitions.</summary>
/// <param name="Signal">The command, if it hands work to other clients. It waits for all earlier units, except for more of itself.</param>
internal readonly record struct Overlap(Access Access, CommandSpec? Signal = null)
{
    private static readonly FrozenSet<string> Signals =
    [
        "LPUSH",
        "RPUSH",
        "LPUSHX",
        "RPUSHX",
        "LINSERT",
        "ZADD",
        "ZINCRBY",
        "XADD",
    ];

    /// <summary>The longest request in which a command has only one key.</summary>
    private static readonly FrozenDictionary<string, int> MaxWords = CommandTable.All.ToFrozenDictionary(
        spec => spec.Name,
        CommandDescriptions.MaxWordsWithOneKey
    );

    public bool Writes => Access >= Access.Write;

    /// <summary>The safe choice for any unit.</summary>
    public static Overlap Wide(bool writes) => new(writes ? Access.WideWrite : Access.WideRead);

    /// <param name="partitions">With one, nothing overlaps.</param>
    public static Overlap Of(CommandSpec spec, int words, int partitions)
    {
        var writes = spec.Has(Traits.Writes | Traits.RunsScript);
        return partitions <= 1 || words > MaxWords[spec.Name] ? Wide(writes)
            : writes ? new(Access.Write, Signals.Contains(spec.Name) ? spec : null)
            : new(Access.Read);
    }
}

/// <summary>Decides whether consecutive units may be in flight together.</summary>
internal struct OverlapRun(Overlap first)
{
    private CommandSpec? _leading = first.Signal;
    private bool _writes;
    private bool _isWide;

    /// <summary>Adds the next unit, beginning with the first.</summary>
    /// <returns>False if it must wait for the earlier ones.</returns>
    public bool TryAdd(Overlap next)
    {
        _leading = ReferenceEquals(_leading, next.Signal) ? _leading : null;
        _writes |= next.Writes;
        _isWide |= next.Access is Access.WideRead or Access.WideWrite;
        return !(_writes && _isWide) && (next.Signal is null || _leading is not null);
    }
}
