using System.Runtime.CompilerServices;
using Failover.Core.Store;
using Failover.Core.Store.Pages;
using Failover.Core.Store.Records;

namespace Failover.Core.Tests.Store;

/// <summary>A map in pages, edited through a <see cref="Keyspace"/> as on a primary.</summary>
public sealed class PageLifetimeTests
{
    private readonly CheckedPool _pool = new();
    private readonly Keyspace _keys = new();
    private ReplicatedMap _map;
    private ImmutableDictionary<string, PlainValue> _model = ImmutableDictionary<string, PlainValue>.Empty;
    private long _version;

    public PageLifetimeTests() => _map = new ReplicatedMap(_pool);

    [Theory]
    [InlineData(1, 3)]
    [InlineData(2, 8)]
    [InlineData(3, 8)]
    [InlineData(4, 300)]
    public void Every_type_agrees_with_a_plain_model_and_no_page_leaks(int seed, int keyCount)
    {
        _pool.MovesPages = seed % 2 == 0;
        var random = new Random(seed);
        var edits = new RandomEdits(random, _keys);
        List<Action> readers = [];
        for (var step = 0; step < 500; step++)
        {
            var key = $"{random.Next(keyCount)}";
            Commit(() =>
            {
                for (var units = random.Next(1, 4); units > 0; units--)
                {
                    var (savepoint, before) = (_keys.Save(), _model);
                    Change(random, edits, units == 1 ? key : $"{random.Next(keyCount)}", $"{random.Next(keyCount)}");
                    if (random.Next(6) > 0)
                        continue;
                    _keys.Rollback(savepoint);
                    _model = before;
                }
            });
            Assert.Equal(
                _model.GetValueOrDefault(key),
                _map.Entries.ItemOf(key) is { Exists: true } item ? PlainValue.Of(item.Value) : null
            );

            if (random.Next(12) == 0)
                readers.Add(Snapshot());
            if (random.Next(4) == 0 && _model.ContainsKey(key))
                readers.Add(Version(key));
            if (random.Next(100) == 0)
                Reload(handsOver: random.Next(2) == 0);
            if (random.Next(300) == 0)
                Flush();
            while (random.Next(12) < readers.Count && random.Next(readers.Count) is var ending)
            {
                readers[ending]();
                readers.RemoveAt(ending);
            }
        }

        readers.Add(Snapshot());
        _map.Free();
        readers.ForEach(end => end());
        Assert.Equal(0, _pool.InUse);
    }

    [Fact]
    public void A_page_is_edited_in_place_unless_a_pin_can_see_it()
    {
        Commit(() => Splice(edit => Enumerable.Range(0, 10_000).ToList().ForEach(i => edit.Insert(0, $"{i:0000}"))));
        var leaf = LeafOfList();

        Replace();
        Assert.Equal(leaf, LeafOfList());

        var snapshot = _map.Snapshot();
        Replace();
        Assert.NotEqual(leaf, LeafOfList());
        Assert.Equal("same", $"{new RecordSequence(snapshot.ItemOf("list").Value)[5_000]}");

        (leaf, var inUse) = (LeafOfList(), _pool.InUse);
        Replace();
        Assert.Equal((leaf, inUse), (LeafOfList(), _pool.InUse));

        Page LeafOfList() => _map.Entries.ItemOf("list").Value.Tree!.LeafAt(5_000, out _).Leaf;

        void Replace() =>
            Commit(() =>
                Splice(edit =>
                {
                    edit.Remove(5_000);
                    edit.Insert(5_000, "same");
                })
            );

        void Splice(Action<RecordEdit> collect)
        {
            var edit = new RecordEdit(new RecordSequence(_keys.Find("list").Value));
            collect(edit);
            _keys.Edit("list", DataType.List, RecordType.Splice, edit.Encode());
        }
    }

    [Fact]
    public void What_was_read_from_a_snapshot_outlives_it_or_refuses_to_be_read()
    {
        Commit(() =>
        {
            _keys.Set("small", new Value(DataType.String, "value"));
            _keys.Set("large", new Value(DataType.String, new string('v', 100_000)));
        });
        var snapshot = _map.Snapshot();
        var (small, large) = (snapshot.ItemOf("small"), snapshot.ItemOf("large"));

        _map.Free();
        snapshot.Unpin();

        Assert.Equal((0, "small", "value"), (_pool.InUse, $"{small.Key}", $"{small.Value.Text}"));
        Assert.Throws<ObjectDisposedException>(() => large.Value.Text);
        Assert.Throws<ObjectDisposedException>(() => snapshot.ItemOf("small"));
        Assert.Throws<ObjectDisposedException>(() => MapCodec.Encode(snapshot, 100).ToList());
    }

    [Fact]
    public void A_map_and_a_snapshot_that_are_dropped_free_their_pages()
    {
        Drop(_pool);
        Assert.NotEqual(0, _pool.Rented);

        GC.Collect();
        GC.WaitForPendingFinalizers();

        Assert.Equal(0, _pool.InUse);

        [MethodImpl(MethodImplOptions.NoInlining)]
        static void Drop(PagePool pool)
        {
            var map = new ReplicatedMap(pool);
            map.Entries.Store(new Item("key", new Value(DataType.String, new string('v', 100_000)), 1, 0));
            _ = map.HandOver();
        }
    }

    private static void AssertHolds(ImmutableDictionary<string, PlainValue> model, StoredMap map) =>
        Assert.True(
            model.Count == map.Count && map.Items.All(item => model[$"{item.Key}"] == PlainValue.Of(item.Value))
        );

    private void Change(Random random, RandomEdits edits, string key, string other)
    {
        var (item, choice) = (_keys.Find(key), random.Next(60));
        if (item.Exists && choice < 4 && other != key)
        {
            _keys.Copy(item, other);
            _model = _model.SetItem(other, _model[key]);
        }

        if (item.Exists && choice is 4 or 5)
            _keys.SetDeadline(item, long.MaxValue / 2);
        var before = _model.GetValueOrDefault(key) ?? new(RandomEdits.Types[random.Next(RandomEdits.Types.Length)], []);
        var after = choice is 0 or 6 ? null : edits.Edit(key, before);
        if (choice is 0 or 6)
            _keys.Delete(key);
        _model = after is null ? _model.Remove(key) : _model.SetItem(key, after);
    }

    private void Commit(Action execute)
    {
        _keys.Open(_map.Entries, now: 1);
        execute();
        _map.ApplyExecuted(time: 1, new Bytes(_keys.Effects.Span.ToArray()), ++_version);
    }

    private void Flush()
    {
        Commit(() => _keys.Flush(DatabaseSet.All));
        _model = _model.Clear();
    }

    /// <returns>Checks what the reader sees, and ends its pin.</returns>
    private Action Snapshot()
    {
        var (snapshot, model) = (_map.Snapshot(), _model);
        return () =>
        {
            AssertHolds(model, snapshot);
            snapshot.Unpin();
        };
    }

    /// <inheritdoc cref="Snapshot"/>
    private Action Version(string key)
    {
        var (value, model) = (_map.Entries.ItemOf(key).Retain().Value, _model[key]);
        return () =>
        {
            Assert.Equal(model, PlainValue.Of(value));
            value.Tree?.Pin?.Dispose();
        };
    }

    private void Reload(bool handsOver)
    {
        var (old, snapshot) = (_map, handsOver ? _map.HandOver() : _map.Snapshot());
        _map = ReplicatedMap.From(snapshot, _pool);
        Assert.Equal(handsOver, old == _map);
        snapshot.Unpin();
        if (!handsOver)
            old.Free();
        AssertHolds(_model, _map.Entries);
    }
}
