using Failover.Core.Store;
using Failover.Core.Store.Records;

namespace Failover.Core.Tests.Store;

/// <summary>Random edits of a sequence and of an ordinary list must agree, in every version that is kept on the way.</summary>
public sealed class RecordSequenceTests
{
    [Theory]
    [InlineData(1, 4)]
    [InlineData(2, 40)]
    [InlineData(3, 400)]
    public void A_sequence_behaves_like_a_list(int seed, int batch)
    {
        var (random, model, value) = (new Random(seed), new List<Bytes>(), default(Value));
        List<(Value Value, Bytes[] Records)> versions = [];
        for (var step = 0; step < 600; step++)
        {
            var edit = new RecordEdit(new RecordSequence(value));

            // From the back, so that the model's indexes stay those of the sequence before the edit.
            for (var end = model.Count; end >= 0 && random.Next(4) > 0; end--)
            {
                var removed = Math.Min(
                    end,
                    random.Next(
                        random.Next(50) == 0 ? model.Count + 1
                        : step < 400 ? batch / 2
                        : 2 * batch
                    )
                );
                end = random.Next(3) switch
                {
                    0 => 0,
                    1 => end - removed,
                    _ => random.Next(end - removed + 1),
                };
                Bytes[] inserted = [.. Enumerable.Range(0, random.Next(batch)).Select(_ => Record(random))];
                edit.Remove(end, removed);
                Array.ForEach(inserted, record => edit.Insert(end, record));
                model.RemoveRange(end, removed);
                model.InsertRange(end, inserted);
            }

            value = Apply(value, edit);
            var records = new RecordSequence(value);
            Assert.Equal((model.Count, model.Count > 0), (records.Count, value.Exists));
            var start = random.Next(model.Count);
            var count = Math.Min(model.Count - start, 50);
            Assert.True(
                model
                    .Slice(start, count)
                    .AsEnumerable()
                    .Reverse()
                    .SequenceEqual(records.Range(start, start + count, reverse: true))
            );
            if (step % 50 != 0 || !value.Exists)
                continue;
            Assert.Equal(model[start], records[start]);
            versions.Add((value, [.. model]));
            value = Reloaded(value);
        }

        Assert.All(versions, version =>
            Assert.True(version.Records.SequenceEqual(new RecordSequence(version.Value).All))
        );
    }

    [Fact]
    public void A_sorted_sequence_finds_records_by_content()
    {
        var (random, model, value) = (new Random(1), new List<Bytes>(), default(Value));
        for (var step = 0; step < 300; step++)
        {
            var edit = new RecordEdit(new RecordSequence(value));
            var prefix = new Bytes(new[] { (byte)random.Next(250, 256), (byte)random.Next(200, 256) });
            Assert.Equal(model.RemoveAll(record => record.Span.StartsWith(prefix.Span)), edit.RemoveAll(prefix.Span));
            for (var i = 0; i < 30; i++)
            {
                var record = new byte[40];
                random.NextBytes(record);
                record[0] |= 0xF8;
                edit.Add(new Bytes(record));
                model.Insert(~model.BinarySearch(new Bytes(record)), new Bytes(record));
            }

            value = Apply(value, edit);
            var wanted = random.Next(model.Count);
            Assert.Equal(
                (model[wanted], wanted),
                (new RecordSequence(value).Find(model[wanted].Span[..20], out var index), index)
            );
        }

        Assert.True(model.SequenceEqual(new RecordSequence(value).All));
    }

    [Fact]
    public void A_queue_stays_shallow_and_a_drained_one_is_small_again()
    {
        var value = default(Value);
        for (var i = 0; i < 30_000; i++)
        {
            var edit = new RecordEdit(new RecordSequence(value));
            edit.Insert(0, new string('x', 100));
            edit.Remove(edit.Before.Count - 1, i < 2_000 ? 0 : 1);
            value = Apply(value, edit);
        }

        var depth = 0;
        for (var node = value.Tree!.Root; !node.IsLeaf; node = node.Children[0])
            depth++;
        Assert.InRange(depth, 2, 4);

        var drain = new RecordEdit(new RecordSequence(value));
        drain.Remove(1, drain.Before.Count - 2);
        Assert.Equal(202, Apply(value, drain).Bytes.Length);
    }

    [Fact]
    public void A_change_beside_a_large_record_does_not_copy_it()
    {
        var value = default(Value);
        foreach (var record in (Bytes[])[new string('x', 100_000), "small"])
        {
            var before = value;
            var edit = new RecordEdit(new RecordSequence(value));
            edit.Insert(0, record);
            value = Apply(value, edit);
            Assert.True(!before.Exists || new RecordSequence(before)[0].Span == new RecordSequence(value)[1].Span);
        }
    }

    [Fact]
    public void A_splice_outside_the_sequence_is_rejected()
    {
        var edit = new RecordEdit(default);
        edit.Remove(0);

        Assert.Throws<InvalidDataException>(() => Apply(default, edit));
    }

    private static Value Apply(Value value, RecordEdit edit) =>
        DataType.List.Edit(value, RecordType.Splice, [edit.Encode()]);

    private static Bytes Record(Random random) =>
        $"{random.Next()}".PadRight(random.Next(100) == 0 ? 3_000 : 60)[..^random.Next(60)];

    private static Value Reloaded(Value value)
    {
        var (map, loaded) = (StoredMap.Empty.Copy(), StoredMap.Empty.Copy());
        map.Set(new Item("list", value, 1, 0));
        foreach (var chunk in MapCodec.Encode(map, chunkBytes: 5_000))
            MapCodec.Load(loaded, chunk);
        return loaded.ItemOf("list").Value;
    }
}
