using Failover.Core.Store;
using Failover.Core.Tests;
using Failover.Node.Routing;

namespace Failover.Node.Tests.Routing;

public sealed class MapSpoolTests : IDisposable
{
    private readonly Failover.Formation.TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task The_last_attempt_is_loaded_in_pieces_that_have_each_key_once()
    {
        var map = Map(valueBytes: 100);
        using var spool = await Spooled(Map(valueBytes: 200), map);
        var pool = new CheckedPool();

        List<KeyValuePair<Bytes, StoredValue>> loaded = [];
        foreach (var piece in spool.Load(pool, pieceBytes: 20_000, maxBytes: 30_000))
        {
            loaded.AddRange(piece);
            piece.Unpin();
        }

        Assert.Equal(map.OrderBy(entry => entry.Key), loaded.OrderBy(entry => entry.Key));
        Assert.Equal(0, pool.InUse);
        Assert.Empty(Directory.GetFiles(_directory.Path));
    }

    [Fact]
    public async Task A_value_that_does_not_fit_is_refused()
    {
        using var spool = await Spooled(Map(valueBytes: 3_000));

        Assert.Throws<InsufficientMemoryException>(() => spool.Load(null, pieceBytes: 100, maxBytes: 2_000).Count());
    }

    private static StoredMap Map(int valueBytes) =>
        new StoredMap { Time = 1_000_000 }.With(
            from i in Enumerable.Range(1, 1_000)
            select KeyValuePair.Create(
                new Bytes($"{i}"),
                new StoredValue(new string('1', valueBytes), i, TimeSpan.FromSeconds(i))
            )
        );

    private async Task<MapSpool> Spooled(params StoredMap[] attempts)
    {
        var spool = new MapSpool(_directory.Path);
        foreach (var (index, map) in attempts.Index())
        {
            foreach (var chunk in MapCodec.Encode(map, 1_000))
                await spool.Add(index + 1, new Bytes(chunk.ToArray()));
        }

        await spool.Complete(attempts.Length);
        return spool;
    }
}
