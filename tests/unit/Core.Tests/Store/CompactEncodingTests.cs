using Failover.Core.Store;
using Failover.Core.Store.Records;
using Failover.Core.Store.Sets;
using Failover.Core.Store.Streams;
using Failover.Core.Store.Trees;

namespace Failover.Core.Tests.Store;

/// <summary>Sets of integers and streams take less memory than their records, and are stored as those records.</summary>
public sealed class CompactEncodingTests
{
    [Theory]
    [InlineData(200, 1_000_000, 3)]
    [InlineData(512, -256, 2)]
    [InlineData(100, long.MinValue, 8)]
    public void A_small_set_of_integers_takes_their_width(int count, long first, int width)
    {
        Bytes[] members = [.. Enumerable.Range(0, count).Select(i => new Bytes($"{first + i}"))];

        var set = Reloaded(With(default, members));

        Assert.Equal(2 + (count * width), set.Size);
        Assert.Equal(members, SetType.Members(new RecordSequence(set)));
        Assert.All(members, member => Assert.True(SetType.Contains(new(set), SetType.RecordOf(member), out _)));
        Assert.False(SetType.Contains(new(set), SetType.RecordOf($"{first + count}"), out _));
    }

    [Theory]
    [InlineData(3, "07")]
    [InlineData(3, "-0")]
    [InlineData(300, "text")]
    [InlineData(512, "512")]
    public void A_member_that_cannot_be_packed_keeps_its_spelling_and_the_others(int count, string member)
    {
        string[] members = [.. Enumerable.Range(0, count).Select(i => $"{i}"), member];

        var set = With(With(default, members[..^1].Select(text => new Bytes(text))), [member]);

        Assert.False(IntegerSet.IsPacked(set));
        Assert.Equal(members.Order(), SetType.Members(new(Reloaded(set))).Select(text => $"{text}").Order());
    }

    [Fact]
    public void A_snapshot_has_the_records_of_a_packed_set()
    {
        var effects = Encoded(With(default, ["7"])).SelectMany(chunk => Effect.ReadAll(new(chunk))).ToArray();

        Assert.Equal(0, Assert.Single(effects, effect => effect.Kind == EffectKind.Set).Operand.Length);
        var splice = Assert.Single(effects, effect => effect.Kind == EffectKind.Edit).Arguments![0];
        Assert.Equal([0, 0, 6, 5, .. SetType.RecordOf("7").Span], splice.Span.ToArray());
    }

    [Fact]
    public void The_entries_of_a_stream_are_compressed_and_can_be_found_and_removed()
    {
        var (stream, model) = (default(Value), new List<Bytes>());
        for (var i = 1UL; i <= 3_000; i++)
        {
            var entry = new StreamEntry(
                new(1_700_000_000_000 + (i / 50), i),
                ["sensor", $"{i * 7_919}", "status", "ok"]
            );
            stream = Edited(stream, DataType.Stream, edit =>
            {
                edit.Put(entry);
                edit.Put(new StreamHeader(entry.Id));
            });
            model.Add(entry.Encode());
        }

        Assert.All([stream, Reloaded(stream)], value =>
            Assert.InRange(PageBytes(value.Tree!.Root), 1, value.Tree.Root.Bytes / 2)
        );
        Assert.All(model, (record, i) =>
            Assert.Equal(i, new StreamView(new(stream)).Before(StreamEntry.Read(record).Id))
        );

        stream = Edited(stream, DataType.Stream, edit =>
        {
            edit.Remove(0, 333);
            edit.Remove(1_500);
        });
        model.RemoveAt(1_500);

        Assert.Equal(model[333..], new RecordSequence(stream).Range(0, model.Count - 333));

        static long PageBytes(TreeNode node) => node.IsLeaf ? node.Leaf.Length : node.Children.ToArray().Sum(PageBytes);
    }

    private static Value With(Value set, IEnumerable<Bytes> members) =>
        Edited(set, DataType.UnorderedSet, edit => SetType.Add(edit, members));

    private static Value Edited(Value value, DataType type, Action<RecordEdit> collect)
    {
        var edit = new RecordEdit(new RecordSequence(value));
        collect(edit);
        return type.Edit(value, RecordType.Splice, [edit.Encode()]);
    }

    private static byte[][] Encoded(Value value)
    {
        var map = new StoredMap();
        map.Set(new Item("key", value, 1, 0));
        return [.. MapCodec.Encode(map, chunkBytes: 5_000).Select(chunk => chunk.ToArray())];
    }

    private static Value Reloaded(Value value)
    {
        var loaded = new StoredMap();
        Array.ForEach(Encoded(value), chunk => MapCodec.Load(loaded, chunk));
        return loaded.ItemOf("key").Value;
    }
}
