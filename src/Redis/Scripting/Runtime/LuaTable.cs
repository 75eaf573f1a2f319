namespace Failover.Redis.Scripting.Runtime;

/// <summary>A table with raw access. Traversal yields the array part, then the other keys in insertion order.</summary>
internal sealed class LuaTable : LuaObject
{
    private const int EntrySize = 48;
    private const int MaxNameLength = 32;

    private readonly Budget _budget;

    /// <summary>Keys 1 to <see cref="_count"/>, possibly with holes. The next integer is never a key in the hash part.</summary>
    private LuaValue[] _array;
    private int _count;

    /// <summary>A removed key stays with a nil value, so that a traversal can continue from it.</summary>
    private OrderedDictionary<LuaValue, LuaValue>? _hash;

    public LuaTable(Budget budget, int capacity = 0)
    {
        budget.Allocate(Overhead + (long)capacity * ValueSize);
        (_budget, _array) = (budget, capacity == 0 ? [] : new LuaValue[capacity]);
    }

    public bool IsReadOnly { get; set; }

    public LuaTable? Metatable
    {
        get;
        set
        {
            RequireWritable();
            field = value;
        }
    }

    /// <summary>The result of <c>#</c>: an index that has a value and whose successor has none, or 0.</summary>
    public int Length
    {
        get
        {
            if (_count == 0 || !_array[_count - 1].IsNil)
                return _count;
            var (present, absent) = (0, _count);
            while (absent - present > 1)
            {
                var middle = (present + absent) / 2;
                (present, absent) = _array[middle - 1].IsNil ? (present, middle) : (middle, absent);
            }

            return present;
        }
    }

    public LuaValue this[LuaValue key]
    {
        get
        {
            if (IsReadOnly && _hash is not null && key.AsString is { Length: <= MaxNameLength } name)
                return IndexOfName(name) is >= 0 and var index ? _hash.GetAt(index).Value : default;
            var offset = Offset(key);
            return offset < _count ? _array[offset]
                : _hash is not null && _hash.TryGetValue(key, out var value) ? value
                : default;
        }
        set
        {
            RequireWritable();
            var offset = Offset(key);
            if (offset < _count || (offset == _count && !value.IsNil))
                SetItem((int)offset, value);
            else if (key.IsNil || double.IsNaN(key.Number))
                throw new LuaException(key.IsNil ? "table index is nil" : "table index is NaN");
            else if (_hash?.IndexOf(key) is >= 0 and var index)
                _hash.SetAt(index, value);
            else if (!value.IsNil)
                WithCapacity().Add(key, value);
        }
    }

    /// <summary>Stores an item of a new list, even a nil. Offsets start at 0 and leave no gaps.</summary>
    public void SetItem(int offset, LuaValue value)
    {
        if (offset < _count)
        {
            _array[offset] = value;
            return;
        }

        Append(value);
        while (_hash is not null && this[_count + 1] is { IsNil: false } next)
        {
            _hash[_count + 1] = default;
            Append(next);
        }
    }

    /// <summary>Replaces a value of a read-only table on behalf of the engine. It never fails on a limit.</summary>
    public void Replace(LuaString existingName, LuaValue value) => _hash?.SetAt(IndexOfName(existingName), value);

    /// <summary>Moves to the next key; nil starts a traversal.</summary>
    public bool Next(ref LuaValue key, out LuaValue value)
    {
        var at =
            key.IsNil ? 0
            : Offset(key) is var offset && offset < _count ? (int)offset + 1
            : _hash?.IndexOf(key) is >= 0 and var index ? _count + index + 1
            : throw new LuaException("invalid key to 'next'");
        for (value = default; value.IsNil; at++)
        {
            _budget.Spend();
            if (at < _count)
                (key, value) = (at + 1, _array[at]);
            else if (at - _count < _hash?.Count)
                (key, value) = _hash.GetAt(at - _count);
            else
                return false;
        }

        return true;
    }

    public IEnumerable<(LuaValue Key, LuaValue Value)> Pairs()
    {
        for (var key = LuaValue.Nil; Next(ref key, out var value); )
            yield return (key, value);
    }

    protected override long Measure(Action<LuaValue> visit)
    {
        visit(Metatable);
        foreach (var value in _array.AsSpan(0, _count))
            visit(value);
        for (var i = 0; i < _hash?.Count; i++)
        {
            visit(_hash.GetAt(i).Key);
            visit(_hash.GetAt(i).Value);
        }

        return (long)_array.Length * ValueSize + (Overhead + (long?)_hash?.Capacity * EntrySize ?? 0);
    }

    /// <summary>Charges for one lookup, and returns the offset that the key would have in the array part.</summary>
    private uint Offset(LuaValue key)
    {
        _budget.Spend(Budget.Step + (key.AsString?.Length ?? 0) / 2);
        return key.IsNumber && (int)key.Number == key.Number ? (uint)((int)key.Number - 1) : uint.MaxValue;
    }

    /// <summary>The keys of a read-only table never move, so a compiled script hashes each library name once.</summary>
    private int IndexOfName(LuaString name)
    {
        if (name.LastLookup is var (table, known) && table == this)
            return known;
        var index = _hash?.IndexOf(name) ?? -1;
        if (index >= 0)
            name.LastLookup = new(this, index);
        return index;
    }

    private void Append(LuaValue value)
    {
        if (_count == _array.Length)
        {
            var more = Math.Max(4, _count);
            _budget.Allocate((long)more * ValueSize);
            Array.Resize(ref _array, _count + more);
        }

        _array[_count++] = value;
    }

    private OrderedDictionary<LuaValue, LuaValue> WithCapacity()
    {
        if (_hash is not null && _hash.Count < _hash.Capacity)
            return _hash;
        _budget.Spend((long)Budget.Step * (_hash?.Count ?? 0));
        var live = _hash?.Where(pair => !pair.Value.IsNil) ?? [];
        var capacity = Math.Max(3, 2 * live.Count());
        _budget.Allocate(Overhead + (long)capacity * EntrySize);
        var rebuilt = new OrderedDictionary<LuaValue, LuaValue>(capacity);
        foreach (var (key, value) in live)
        {
            _budget.Spend();
            rebuilt.Add(key, value);
        }

        return _hash = rebuilt;
    }

    private void RequireWritable()
    {
        if (IsReadOnly)
            throw new LuaException("Attempt to modify a readonly table");
    }
}
