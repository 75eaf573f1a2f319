using System.Text.Json;
using Failover.Core.Store;
using Failover.Core.Store.Hashes;

namespace Failover.Core.Tests.Store;

/// <summary>A replica that applies the logged effects gets the state that the primary computed.</summary>
public sealed class LoggedEffectsTests
{
    private readonly StoredMap _map = new();
    private readonly Keyspace _keys = new() { Version = 1 };

    [Fact]
    public void A_rolled_back_change_reaches_no_replica()
    {
        _keys.Open(_map, now: 1);
        _keys.Set("kept", new Value(DataType.Json, "1"));
        var savepoint = _keys.Save();
        _keys.Set("undone", new Value(DataType.Json, "2"));
        _keys.Rollback(savepoint);

        Apply();

        Assert.True(_map.ItemOf("kept").Exists);
        Assert.False(_map.ItemOf("undone").Exists);
    }

    [Fact]
    public void An_edit_of_an_expired_key_starts_from_nothing_on_every_replica()
    {
        _keys.Open(_map, now: 1);
        _keys.Edit("k", DataType.Hash, HashType.Set, "old", "1");
        _keys.SetDeadline(_keys.Find("k"), deadline: 5);
        Apply();

        _keys.Open(_map, now: 6);
        _keys.Edit("k", DataType.Hash, HashType.Set, "new", "2");
        Apply();

        var item = _map.ItemOf("k");
        var fields = JsonSerializer.Deserialize<Dictionary<string, string>>(DataType.Hash.ToJson(item.Value).Span)!;
        Assert.Equal(["new"], fields.Keys);
        Assert.Equal(0, item.Deadline);
    }

    private void Apply()
    {
        foreach (var effect in Effect.ReadAll(_keys.Effects))
            effect.ApplyTo(_map, _keys.Version);
    }
}
