using System.Net;
using System.Net.Http.Json;
using System.Text;

namespace Failover.EndToEnd.Execution;

[Trait("Tier", "Slow")]
[Collection(SmallHeapFormation.Name)]
public sealed class BackpressureTests(SmallHeapFormation shared)
{
    /// <summary>In each row the replies are larger than a node's heap. The longer pipeline also exceeds the socket buffers.</summary>
    [Theory]
    [InlineData(false, 8, 120, 500_000)]
    [InlineData(true, 1, 420_000, 1000)]
    [Trait("Suite", "Full")]
    public async Task Clients_may_send_a_whole_pipeline_before_they_read(
        bool atPrimary,
        int clients,
        int gets,
        int size
    )
    {
        var cluster = await shared.Whole();
        var node = cluster.InSync().Single(name => name == cluster.Primary() == atPrimary);
        var (key, value) = ("{b}".PadRight(40, 'k'), new string('v', size));
        var pipeline = string.Concat(Enumerable.Repeat($"*2\r\n$3\r\nGET\r\n$40\r\n{key}\r\n", gets));
        var expected = $"${size}|{value}";
        using var writer = await shared.Connect(node);
        Assert.Equal("+OK", writer.Ask("SET", key, value));

        await Task.WhenAll(Enumerable.Range(0, clients).Select(_ => Task.Run(Read))).WaitAsync(MaxWait);

        Assert.Equal(":1", writer.Ask("DEL", key));
        Assert.All(cluster.InSync(), name => Assert.DoesNotContain("OutOfMemory", shared.Formation.LogOf(name)));

        async Task Read()
        {
            using var client = await shared.Connect(node);
            for (var i = 0; i < gets; i++)
            {
                // The assertion is much slower than the comparison.
                if ((i == 0 ? client.Say(pipeline) : client.Read()) is var reply && reply != expected)
                    Assert.Equal(expected, reply);
            }
        }
    }

    /// <summary>JSON writes a control character as six, so the list takes 30 MB and each event 180 MB.</summary>
    [Fact]
    [Trait("Suite", "Full")]
    public async Task A_large_list_can_be_watched_through_a_node_without_a_replica()
    {
        const int Elements = 3_000;
        var cluster = await shared.Whole();
        using var client = await shared.Connect(cluster.Primary());
        var element = new string('\u0002', 10_000);
        for (var length = 10; length <= Elements; length += 10)
            Assert.Equal($":{length}", client.Ask(["RPUSH", "{b}watched", .. Enumerable.Repeat(element, 10)]));
        try
        {
            var url = $"{shared.Formation.Node(Entry).Http}/events?prefix={{b}}watched";
            var escapes = await Task.WhenAll(CountEscapes(url), CountEscapes(url)).WaitAsync(MaxWait);

            Assert.All(escapes, count => Assert.Equal(Elements * element.Length, count));
            Assert.All(shared.Formation.Nodes, node =>
                Assert.DoesNotContain("OutOfMemory", shared.Formation.LogOf(node.Name))
            );
        }
        finally
        {
            client.Ask("DEL", "{b}watched");
        }

        // Up to the end of the listing.
        async Task<int> CountEscapes(string url)
        {
            await using var events = await shared.Formation.Http.GetStreamAsync(url);
            var (buffer, tail, count) = (new byte[1 << 16], "", 0);
            while (!tail.Contains("event: complete", StringComparison.Ordinal))
            {
                var read = await events.ReadAsync(buffer);
                Assert.NotEqual(0, read);
                count += buffer.AsSpan(0, read).Count((byte)'\\');
                var kept = Math.Min(read, 1_000);
                tail = tail[Math.Max(0, tail.Length - 100)..] + Encoding.ASCII.GetString(buffer, read - kept, kept);
            }

            return count;
        }
    }

    [Fact]
    public async Task A_full_store_accepts_writes_that_do_not_grow_it()
    {
        var primary = (await shared.Whole()).Primary()!;
        using var client = await shared.Connect(primary);
        var (large, count) = (new string('v', 500_000), 0);
        Assert.Equal(HttpStatusCode.Created, await HoldLock());
        Assert.Equal(":2", client.Ask("HSET", "{b}hash", "a", "1", "b", "2"));
        try
        {
            foreach (var size in new[] { large.Length, 5000, 1 })
            {
                while (client.Ask("SET", $"{{b}}fill{count++}", large[..size]) == "+OK")
                    Assert.InRange(count, 0, 5000);
            }

            Assert.StartsWith("-OOM", client.Ask("SET", "{b}one-more-key", "v"));

            Assert.Equal(HttpStatusCode.OK, await HoldLock());
            Assert.Equal(":1", client.Ask("EXPIRE", "{b}fill0", "600"));
            Assert.Equal(":1", client.Ask("HDEL", "{b}hash", "a"));
            Assert.Equal("+OK", client.Ask("SET", "{b}fill1", "smaller"));
        }
        finally
        {
            client.Ask(["DEL", .. Enumerable.Range(0, count).Select(i => $"{{b}}fill{i}")]);
        }

        async Task<HttpStatusCode> HoldLock()
        {
            var url = $"{shared.Formation.Node(primary).Http}/kv-store/v1/kv/{{b}}lock";
            using var response = await shared.Formation.Http.PutAsJsonAsync(url, new { value = "me", ttl = 600 });
            return response.StatusCode;
        }
    }
}
