using Failover.Core.Store;

namespace Failover.Core.Tests.Store;

public sealed class KeyPageTests
{
    private readonly ReplicatedMap _map = new();
    private long _sequence;

    [Fact]
    public void Pages_name_every_key_once_and_none_costs_more_than_it_holds()
    {
        string[] keys = [.. Enumerable.Range(0, 10_000).Select(i => $"key-{i}")];
        foreach (var key in keys)
            Put(key);
        Put(Databases.PrefixOf(3) + "other");

        var (found, from) = (new List<string>(), 0u);
        do
        {
            var (count, next, page) = Page(0, from, 10);
            Assert.Equal(keys.Length, count);
            Assert.InRange(page.Length, 1, 100);
            found.AddRange(page);
            from = next;
        } while (from != 0);

        Assert.Equal(keys.Order(), found.Order());
        Assert.Equal((1, 0u), (Page(3, 0, 10).Count, Page(3, 0, 10).Next));
    }

    [Fact]
    public void A_page_goes_on_where_another_replica_has_stopped()
    {
        for (var i = 0; i < 1000; i++)
            Put($"key-{i}");
        var (_, next, first) = Page(0, 0, 100);

        // The other one has had fewer keys, and draws its lines further apart.
        var other = new ReplicatedMap();
        foreach (var (i, key) in first.Take(10).Append("key-999").Index())
            other.Apply(new Command.Put(key, "1"), i + 1);
        var (_, _, rest) = Page(0, next, 100, other);

        Assert.Empty(rest.Intersect(first));
        Assert.Equal(!first.Contains("key-999"), rest.Contains("key-999"));
    }

    [Theory]
    [InlineData(new byte[] { 0xAC, 0xED, 0, 5 }, "\u001fbase64 rO0ABQ==")]
    [InlineData(new byte[] { 0x41 }, "A")]
    public void Every_key_has_a_name_that_stands_for_it_alone(byte[] key, string name)
    {
        Assert.Equal(name, new Bytes(key).ToString());
        Assert.Equal(new Bytes(key), new Bytes(name));

        // Text that looks like a name has another one.
        var text = new Bytes(System.Text.Encoding.UTF8.GetBytes("\u001fbase64 rO0ABQ=="));
        Assert.NotEqual("\u001fbase64 rO0ABQ==", text.ToString());
        Assert.Equal(text, new Bytes(text.ToString()));
    }

    [Fact]
    public void Deleted_keys_are_named_no_more()
    {
        Put("a");
        Put("b");
        _map.Apply(new Command.Delete("a"), ++_sequence);
        Assert.Equal(["b"], Page(0, 0, 10).Keys);
    }

    private void Put(string key) => _map.Apply(new Command.Put(key, "1"), ++_sequence);

    private (long Count, uint Next, string[] Keys) Page(int database, uint from, int count, ReplicatedMap? map = null)
    {
        var reply = (map ?? _map).Apply(new Command.ListKeys(database, from, count), sequence: 0);
        var page = KeyPage.Decode(Assert.IsType<CommandResult.Reply>(reply).Bytes);
        return (page.Count, page.Next, [.. page.Keys.Select(key => $"{key}")]);
    }
}
