using System.Globalization;

namespace Failover.Linearizability;

/// <summary>The sequential model: an immutable map of a few keys.</summary>
/// <remarks>A value expires as late as the replies allow, so expiry adds no branches to the search.</remarks>
internal sealed class MapState : IEquatable<MapState>
{
    private readonly string[] _keys;

    /// <summary>The last write of each key; null while the key is absent.</summary>
    private readonly Access.Write?[] _values;

    public MapState(string[] keys)
        : this(keys, new Access.Write?[keys.Length]) { }

    private MapState(string[] keys, Access.Write?[] values) => (_keys, _values) = (keys, values);

    /// <param name="latest">The operation takes effect no later than this.</param>
    /// <returns>Null if the operation cannot take effect in this state.</returns>
    public MapState? After(Operation operation, long latest)
    {
        Access.Write?[] values = [.. _values];
        foreach (var key in operation.Accesses.Select(a => a.Key).Distinct())
        {
            var i = Array.IndexOf(_keys, key);
            var before = values[i];
            if (!(operation.InvokedAt > before?.ExpiresBy) && TryApply(operation, key, ref values[i]))
                continue;

            values[i] = null;
            if (!(latest >= before?.ExpiresFrom) || !TryApply(operation, key, ref values[i]))
                return null;
        }

        return new MapState(_keys, values);
    }

    public bool Equals(MapState? other) => other is not null && _values.SequenceEqual(other._values);

    public override bool Equals(object? obj) => Equals(obj as MapState);

    public override int GetHashCode() => _values.Aggregate(0, (hash, value) => HashCode.Combine(hash, value?.Value));

    private static bool TryApply(Operation operation, string key, ref Access.Write? current)
    {
        foreach (var access in operation.Accesses)
        {
            if (access.Key != key)
                continue;

            switch (access)
            {
                case Access.Found found when found.Value != current?.Value:
                case Access.FoundOther other when other.Value == current?.Value:
                    return false;
                case Access.Write write:
                    current = write.Value is null ? null : write;
                    break;
                case Access.Increment:
                    current = new(key, $"{long.Parse(current?.Value ?? "0", CultureInfo.InvariantCulture) + 1}");
                    break;
            }
        }

        return true;
    }
}
