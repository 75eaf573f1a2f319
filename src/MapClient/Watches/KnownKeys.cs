using System.Runtime.InteropServices;

namespace Failover.Client.Watches;

/// <summary>Tracks the keys that a consumer has received, to reduce the listing after a gap to its differences.</summary>
internal sealed class KnownKeys
{
    // A forced failover can issue a lost version again, so the value is compared too.
    private readonly Dictionary<string, (long Version, int Hash)> _keys = [];

    /// <summary>The watched key as the caller spells it. Events use the canonical name, which may differ.</summary>
    private readonly string? _only;
    private HashSet<string> _unlisted = [];

    /// <param name="key">A key whose first state is reported even if it does not exist.</param>
    public KnownKeys(string? key = null)
    {
        _only = key;
        if (key is not null)
            _keys[key] = default;
    }

    /// <summary>Known keys that the current listing has not included yet.</summary>
    public IReadOnlyCollection<string> Unlisted => _unlisted;

    public bool Has(WatchEvent change) =>
        change.Version > 0 && _keys.GetValueOrDefault(_only ?? change.Key!) == StateOf(change);

    /// <returns>The changes to pass on; never a notice.</returns>
    public WatchEvent[] Apply(WatchEvent change)
    {
        if (change.Kind == MapChangeKind.Gap)
            _unlisted = [.. _keys.Keys];
        if (change.Kind == MapChangeKind.Complete)
            return [.. _unlisted.ToArray().SelectMany(gone => Apply(new(MapChangeKind.Deleted, gone)))];
        if (change.Key is null)
            return [];

        var key = _only ?? change.Key;
        _unlisted.Remove(key);
        if (change.Kind != MapChangeKind.Written)
            return _keys.Remove(key) ? [change] : [];
        var before = _keys.GetValueOrDefault(key);
        return (_keys[key] = StateOf(change)) == before ? [] : [change];
    }

    private static (long, int) StateOf(WatchEvent change)
    {
        var hash = new HashCode();
        hash.AddBytes(JsonMarshal.GetRawUtf8Value(change.Value));
        return (change.Version, hash.ToHashCode());
    }
}
