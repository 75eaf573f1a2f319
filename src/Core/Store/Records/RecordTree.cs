namespace Failover.Core.Store.Records;

/// <summary>
/// An immutable B+ tree whose branches count the records below them. A leaf packs its records into one array, so the garbage
/// collector sees few objects.
/// </summary>
internal sealed class RecordTree(RecordTree.Node root) : Collection
{
    /// <summary>A larger leaf has exactly one record.</summary>
    public const int MaxLeafBytes = 1024;
    public const int MaxChildren = 16;

    /// <param name="Children">Null for a leaf.</param>
    /// <param name="Leaf">The leaf itself, or the leftmost one below the branch.</param>
    /// <param name="Width">The number of children, so that comparing siblings does not load them.</param>
    public readonly record struct Node(Node[]? Children, byte[] Leaf, int Count, int Width, long Bytes)
    {
        public static Node Of(byte[] leaf, int count) => new(null, leaf, count, 0, leaf.Length);

        public static Node Of(Node[] children)
        {
            var (count, bytes) = (0, 0L);
            foreach (ref readonly var child in children.AsSpan())
                (count, bytes) = (count + child.Count, bytes + child.Bytes);
            return new(children, children[0].Leaf, count, children.Length, bytes);
        }
    }

    public Node Root => root;

    /// <summary>Array headers and branches add about an eighth.</summary>
    public override long Size => root.Bytes + (root.Bytes / 8);

    public override int Records => root.Count;

    /// <param name="first">The index of the leaf's first record.</param>
    public byte[] LeafAt(int index, out int first)
    {
        var node = root;
        for (first = 0; node.Children is { } children; )
        {
            var child = 0;
            for (; first + children[child].Count <= index; child++)
                first += children[child].Count;
            node = children[child];
        }

        return node.Leaf;
    }

    /// <summary>In a sorted tree, the last leaf that does not start above the key.</summary>
    /// <inheritdoc cref="LeafAt"/>
    public byte[] LeafFor(ReadOnlySpan<byte> key, out int first)
    {
        var node = root;
        for (first = 0; node.Children is { } children; )
        {
            var (low, high) = (0, children.Length - 1);
            while (low < high)
            {
                var middle = (low + high + 1) / 2;
                var startsAbove = new PackedReader(children[middle].Leaf).ReadText().Span.SequenceCompareTo(key) > 0;
                (low, high) = startsAbove ? (low, middle - 1) : (middle, high);
            }

            for (var child = 0; child < low; child++)
                first += children[child].Count;
            node = children[low];
        }

        return node.Leaf;
    }

    public override IEnumerable<(byte Operation, Bytes[] Arguments)> Rebuild()
    {
        const int sliceBytes = 16 * 1024;
        var (records, start, end) = (new PackedBuffer(), 0, 0);
        foreach (var leaf in LeavesOf(root))
        {
            records.Add(leaf.Leaf);
            end += leaf.Count;
            if (records.Length < sliceBytes && end < root.Count)
                continue;
            var splice = new PackedBuffer(maxRetainedBytes: 0);
            Splicer.Write(splice, start, removed: 0, new Bytes(records.Written));
            yield return (RecordType.Splice, [splice.Take()]);
            (start, records.Length) = (end, 0);
        }
    }

    private static IEnumerable<Node> LeavesOf(Node node) => node.Children?.SelectMany(LeavesOf) ?? [node];
}
