using Failover.Core.Store;
using Failover.Core.Store.Pages;

namespace Failover.Core.Tests.Store;

public sealed class SlabPoolTests : ISlabSource
{
    private readonly SlabPool _pool;
    private long _allocated;
    private long _discarded;
    private long _collapsed;

    public SlabPoolTests() => _pool = new SlabPool(this);

    [Fact]
    public void Pages_in_use_never_overlap_and_survive_trims()
    {
        var (random, pages) = (new Random(1), new List<(ArraySegment<byte> Page, byte Content)>());
        for (var step = 0; step < 60_000; step++)
        {
            // Waves of growth and shrinking.
            if (pages.Count == 0 || random.Next(100) < (step / 10_000 % 2 == 0 ? 80 : 15))
            {
                var length = random.Next(50) == 0 ? 1 << random.Next(13, 17) : 1 + random.Next(1 << random.Next(4, 14));
                var page = _pool.Rent(length);
                page.Array.AsSpan(page.Offset, PagePool.CapacityFor(length)).Fill((byte)(step | 1));
                pages.Add((page, (byte)(step | 1)));
            }
            else
            {
                var index = Math.Max(0, pages.Count - 1 - random.Next(200));
                Assert.False(pages[index].Page.AsSpan().ContainsAnyExcept(pages[index].Content));
                _pool.Return(pages[index].Page);
                pages.RemoveAt(index);
            }

            if (step % 500 == 0)
                _pool.Trim();
        }

        Assert.NotEqual(0, _discarded);
    }

    [Fact]
    public void Freed_memory_serves_another_size_class_and_then_returns_to_the_system()
    {
        Enumerable.Range(0, 8_000).Select(_ => _pool.Rent(1_024)).ToList().ForEach(_pool.Return);
        Enumerable.Range(0, 125).Select(_ => _pool.Rent(64 << 10)).ToList().ForEach(_pool.Return);
        Assert.Equal(8 << 20, _allocated);

        _pool.Trim();
        Assert.Equal(0, _discarded);
        _pool.Trim();

        Assert.Equal((8_000 << 10, 0, 0), (_discarded, _pool.ResidentBytes, _pool.FreeBytes));
    }

    [Fact]
    public void The_memory_of_deleted_values_returns_although_others_remain_between_them()
    {
        var map = new ReplicatedMap(_pool);
        var value = new string('1', 3_000);
        for (var i = 0; i < 10_000; i++)
            map.Apply(new Command.Put($"{i}", value), i + 1);
        for (var i = 0; i < 10_000; i++)
            map.Apply(new Command.Delete($"{(i % 10 == 0 ? -1 : i)}"), i + 10_001);

        Assert.True(_pool.IsFragmented);
        for (var i = 0; i < 10; i++)
            map.Defragment(1 << 20);
        _pool.Trim();
        _pool.Trim();

        Assert.InRange(_pool.ResidentBytes, 3_000_000, 9_000_000);
        Assert.Equal(Enumerable.Repeat(value, 1_000), map.Entries.Values.Select(stored => $"{stored.Json}"));
    }

    [Fact]
    public void Only_full_slabs_move_to_huge_pages_and_only_once()
    {
        for (var i = 0; i < 100; i++)
            _pool.Rent(PagePool.MaxPageBytes);

        _pool.Trim();
        _pool.Trim();

        Assert.Equal((8 << 20, 4 << 20), (_allocated, _collapsed));
    }

    [Fact]
    public void A_size_class_wastes_at_most_an_eighth() =>
        Assert.All(Enumerable.Range(1, PagePool.MaxVariableBytes), length =>
            Assert.InRange(PagePool.CapacityFor(length), length, length + Math.Max(15, length / 8))
        );

    byte[] ISlabSource.Allocate(int length)
    {
        _allocated += length;
        return new byte[length];
    }

    void ISlabSource.Discard(ArraySegment<byte> part)
    {
        _discarded += part.Count;
        part.AsSpan().Clear();
    }

    void ISlabSource.Collapse(byte[] slab) => _collapsed += slab.Length;

    void ISlabSource.Defer(Action free) => free();
}
