using System.Runtime.InteropServices;

namespace Failover.Core.Replication;

/// <summary>A list of log entries that holds one reference for each run of entries in the same array.</summary>
/// <remarks>With a reference per entry, every young collection would trace all the entries that a busy replica retains.</remarks>
internal sealed class EntryIndex
{
    private readonly SlidingList<Slot> _slots = new();
    private readonly SlidingList<byte[]> _arrays = new();

    /// <summary>The number of the first array. Only differences matter, so numbers may wrap around.</summary>
    private int _firstArray;

    private readonly record struct Slot(Position Position, int Array, int Offset, int Length);

    public int Count => _slots.Count;

    public LogEntry this[int index]
    {
        get
        {
            ref var slot = ref _slots[index];
            return new LogEntry(slot.Position, new(_arrays[slot.Array - _firstArray], slot.Offset, slot.Length));
        }
    }

    /// <summary>The size of the array that the first entry keeps alive.</summary>
    public int FirstArrayBytes => Count == 0 ? 0 : _arrays[0].Length;

    public Position PositionAt(int index) => _slots[index].Position;

    /// <inheritdoc cref="LogEntry.Size"/>
    public int SizeAt(int index) => _slots[index].Length + LogEntry.Overhead;

    public void Add(in LogEntry entry)
    {
        var (array, offset) =
            MemoryMarshal.TryGetArray(entry.Record, out var slice) && slice.Array is { } shared
                ? (shared, slice.Offset)
                : (entry.Record.ToArray(), 0);
        if (_arrays.Count == 0 || _arrays[^1] != array)
            _arrays.Add(array);
        _slots.Add(new Slot(entry.Position, _firstArray + _arrays.Count - 1, offset, entry.Record.Length));
    }

    public void KeepFirst(int count)
    {
        _slots.KeepFirst(count);
        _arrays.KeepFirst(count == 0 ? 0 : _slots[^1].Array - _firstArray + 1);
    }

    public void RemoveFirst(int count)
    {
        _slots.RemoveFirst(count);
        var unused = Count == 0 ? _arrays.Count : _slots[0].Array - _firstArray;
        _arrays.RemoveFirst(unused);
        _firstArray += unused;
    }

    /// <summary>Replaces the first array with one that has only its remaining entries.</summary>
    public void TrimFirstArray()
    {
        var (count, bytes) = (0, 0);
        while (count < Count && _slots[count].Array == _firstArray)
            bytes += _slots[count++].Length;
        var trimmed = new byte[bytes];
        for (var (i, offset) = (0, 0); i < count; offset += _slots[i++].Length)
        {
            this[i].Record.CopyTo(trimmed.AsMemory(offset));
            _slots[i] = _slots[i] with { Offset = offset };
        }

        _arrays[0] = trimmed;
    }

    /// <summary>A list that removes its first items in amortized constant time.</summary>
    private sealed class SlidingList<T>
    {
        private readonly List<T> _items = [];
        private int _removed;

        public int Count => _items.Count - _removed;

        public ref T this[int index] => ref CollectionsMarshal.AsSpan(_items)[_removed..][index];

        public void Add(T item) => _items.Add(item);

        public void KeepFirst(int count) => _items.RemoveRange(_removed + count, Count - count);

        public void RemoveFirst(int count)
        {
            CollectionsMarshal.AsSpan(_items).Slice(_removed, count).Clear();
            _removed += count;
            if (_removed <= _items.Count / 2)
                return;
            _items.RemoveRange(0, _removed);
            _removed = 0;
            if (_items.Capacity > 64 + (8 * _items.Count))
                _items.Capacity = 2 * _items.Count;
        }
    }
}
