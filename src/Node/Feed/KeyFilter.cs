namespace Failover.Node.Feed;

/// <summary>One key, or all keys of database 0 with a prefix.</summary>
internal sealed record KeyFilter(Bytes Text, bool IsPrefix)
{
    public bool Matches(ReadOnlySpan<byte> key) =>
        IsPrefix ? key.StartsWith(Text.Span) && Databases.DatabaseOf(key) == 0 : key.SequenceEqual(Text.Span);
}

/// <summary>A trie that finds the filters matching a key, in time independent of their number. Not thread-safe.</summary>
internal sealed class FilterIndex<T>
    where T : class
{
    /// <summary>Bounds the memory per filter. Longer filters share the node at this depth.</summary>
    private const int MaxDepth = 128;

    private byte[] _labels = [];
    private FilterIndex<T>[] _children = [];
    private (KeyFilter Filter, T Value)[] _entries = [];

    public bool IsEmpty => _entries.Length + _children.Length == 0;

    public void Add(KeyFilter filter, T value) => Edit(PathOf(filter), entries => [.. entries, (filter, value)]);

    public void Remove(KeyFilter filter) =>
        Edit(PathOf(filter), entries => [.. entries.Where(e => e.Filter != filter)]);

    public void Visit<TState>(ReadOnlySpan<byte> key, in TState state, Action<T, TState> visit)
    {
        for (var (node, depth) = (this, 0); ; depth++)
        {
            foreach (var (filter, value) in node._entries)
                if (filter.Matches(key))
                    visit(value, state);
            if (depth == key.Length || node._labels.AsSpan().IndexOf(key[depth]) is not (>= 0 and var child))
                return;
            node = node._children[child];
        }
    }

    private static ReadOnlySpan<byte> PathOf(KeyFilter filter) =>
        filter.Text.Span[..Math.Min(filter.Text.Length, MaxDepth)];

    private void Edit(ReadOnlySpan<byte> path, Func<(KeyFilter Filter, T)[], (KeyFilter, T)[]> edit)
    {
        if (path.IsEmpty)
        {
            _entries = edit(_entries);
            return;
        }

        var at = _labels.AsSpan().IndexOf(path[0]);
        if (at < 0)
            (at, _labels, _children) = (_labels.Length, [.. _labels, path[0]], [.. _children, new()]);
        _children[at].Edit(path[1..], edit);
        if (_children[at].IsEmpty)
            (_labels, _children) = (
                [.. _labels[..at], .. _labels[(at + 1)..]],
                [.. _children[..at], .. _children[(at + 1)..]]
            );
    }
}
