using Failover.Core.Store.Trees;

namespace Failover.Core.Store.Records;

/// <summary>Collects changes to a sequence in any order, and encodes them for <see cref="Splicer"/>.</summary>
/// <remarks>All indexes refer to <see cref="Before"/>, which does not show the collected changes.</remarks>
internal sealed class RecordEdit(RecordSequence before)
{
    [ThreadStatic]
    private static (PackedBuffer Splices, PackedBuffer Inserted)? _scratch;

    private readonly List<Change> _changes = [];

    /// <param name="Order">Orders insertions at one index. If it is equal, their content does.</param>
    private readonly record struct Change(int Index, int Removed, Bytes? Record, int Order) : IComparable<Change>
    {
        public int CompareTo(Change other) =>
            Index != other.Index ? Index.CompareTo(other.Index)
            : Order != other.Order ? Order.CompareTo(other.Order)
            : Record.GetValueOrDefault().CompareTo(other.Record.GetValueOrDefault());
    }

    public RecordSequence Before => before;
    public bool IsEmpty => _changes.Count == 0;

    /// <summary>Inserts before the record at the index, and after earlier insertions there.</summary>
    public void Insert(int index, Bytes record) => _changes.Add(new(index, 0, record, _changes.Count));

    /// <summary>Inserts into a sorted sequence.</summary>
    /// <param name="index">Its lower bound, if the caller knows it.</param>
    public void Add(Bytes record, int? index = null) =>
        _changes.Add(new(index ?? before.LowerBound(record.Span), 0, record, 0));

    /// <summary>Inserts into a sorted sequence, and replaces the record that starts with the same key.</summary>
    public void Put(Bytes record, int keyLength)
    {
        if (before.Find(record.Span[..keyLength], out var index) is not null)
            Remove(index);
        Add(record, index);
    }

    public void Remove(int index, int count = 1)
    {
        if (count > 0)
            _changes.Add(new(index, count, null, 0));
    }

    /// <summary>Removes the records of a sorted sequence that start with the prefix.</summary>
    /// <returns>Their number.</returns>
    public int RemoveAll(ReadOnlySpan<byte> prefix)
    {
        var start = before.LowerBound(prefix);
        var count = before.UpperBound(prefix) - start;
        Remove(start, count);
        return count;
    }

    public Bytes Encode()
    {
        _changes.Sort();
        var (splices, inserted) = _scratch ??= (new PackedBuffer(), new PackedBuffer());
        (splices.Length, inserted.Length) = (0, 0);
        for (var i = 0; i < _changes.Count; inserted.Clear())
        {
            var (start, end) = (_changes[i].Index, _changes[i].Index);
            for (; i < _changes.Count && _changes[i].Index <= end; i++)
            {
                end = Math.Max(end, _changes[i].Index + _changes[i].Removed);
                if (_changes[i].Record is { } record)
                    inserted.Write(record);
            }

            Splicer.Write(splices, start, end - start, new Bytes(inserted.Written));
        }

        return splices.Take();
    }
}
