using Failover.Core.Store;
using Failover.Core.Store.Hashes;
using Failover.Core.Tests;
using Failover.Node.Feed;

namespace Failover.Node.Tests.Feed;

/// <summary>The history's versions of a hash that the map edits in its pages.</summary>
public sealed class LargeValuesTests : IChangeSink
{
    private readonly CheckedPool _pool = new();
    private readonly List<long> _numbers = [];
    private readonly ReplicatedMap _map;
    private LargeValues _large = new(maxBytes: 1 << 20);

    public LargeValuesTests()
    {
        _map = new ReplicatedMap(_pool);
        Set([.. Enumerable.Range(0, 1_000).SelectMany(field => new Bytes[] { $"{field}", "old" })]);
        _map.Changes = this;
    }

    [Fact]
    public void Each_version_keeps_its_content_even_after_its_eviction_if_a_watcher_has_it()
    {
        Set("7", "one");
        Set("7", "two");
        var versions = _numbers.ConvertAll(number => _large.Find(DataType.Hash, number));

        for (var i = 0; i < 100; i++)
            Set("7", "new");
        _map.Free();

        Assert.False(_large.Find(DataType.Hash, _numbers[1]).Exists);
        Assert.Equal(["one", "two"], versions.Select(version => $"{HashType.Find(version, "7")?.Value}"));
    }

    [Fact]
    public void A_collection_above_the_budget_is_edited_in_place()
    {
        _large = new(maxBytes: 10_000);
        Set("7", "one");
        var rented = _pool.Rented;

        Set("7", "two");

        Assert.Equal(rented, _pool.Rented);
        Assert.Equal("two", $"{HashType.Find(_large.Find(DataType.Hash, _numbers[^1]), "7")?.Value}");
    }

    void IChangeSink.Changed(ChangeKind kind, in Item item) => _numbers.Add(_large.Add(item.Value));

    void IChangeSink.Editing(in Value value) => _large.MakeRoomFor(value);

    void IChangeSink.Applied(Position entry) { }

    void IChangeSink.Reset(Position at) { }

    private void Set(params Bytes[] pairs)
    {
        var effects = new PackedBuffer();
        new Effect(EffectKind.Edit, "hash", HashType.Set, Type: DataType.Hash.Tag, Arguments: pairs).WriteTo(effects);
        _map.ApplyExecuted(time: 1, effects.Take(), version: _numbers.Count + 1);
    }
}
