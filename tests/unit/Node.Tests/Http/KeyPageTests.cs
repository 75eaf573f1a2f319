namespace Failover.Node.Tests.Http;

public sealed class KeyPageTests : HttpTests
{
    [Theory]
    [InlineData(1_000)]
    [InlineData(7)]
    public async Task Every_key_with_the_prefix_is_on_one_page(int limit)
    {
        string[] keys = [.. Enumerable.Range(0, 300).Select(i => $"user/{i}")];
        foreach (var key in keys)
            Service.Put(key, "1");
        Service.Put("users", "1");
        Service.Put("db1\u001fuser/1", "1");

        var (found, after) = (new List<string>(), "");
        do
        {
            var page = await Document($"/kv-store/v1/kv?prefix=user/&limit={limit}{after}");
            var names = page.GetProperty("keys").EnumerateArray().Select(key => key.GetString()!).ToArray();
            // Those that share a place in the map come together.
            Assert.InRange(names.Length, 0, limit + 32);
            found.AddRange(names);
            after = page.TryGetProperty("next", out var next) ? $"&after={next.GetString()}" : "";
        } while (after != "");

        Assert.Equal(keys.Order(), found.Order());
    }

    [Fact]
    public async Task A_rare_prefix_needs_few_small_pages_however_many_other_keys_there_are()
    {
        for (var i = 0; i < 20_000; i++)
            Service.Put(i % 500 == 0 ? $"rare/{i}" : $"{i}", "1");

        var (found, requests, after) = (new List<string>(), 0, "");
        do
        {
            var page = await Document($"/kv-store/v1/kv?prefix=rare/&limit=4{after}");
            Assert.InRange(page.GetProperty("keys").GetArrayLength(), 0, 4);
            found.AddRange(page.GetProperty("keys").EnumerateArray().Select(key => key.GetString()!));
            after = page.TryGetProperty("next", out var next) ? $"&after={next.GetString()}" : "";
            requests++;
        } while (after != "");

        Assert.Equal(Enumerable.Range(0, 40).Select(i => $"rare/{500 * i}").Order(), found.Order());
        Assert.InRange(requests, 10, 15);
    }

    [Fact]
    public async Task Without_a_prefix_all_keys_are_listed_by_their_names()
    {
        Assert.Equal("""{"keys":[]}""", await Body("/kv-store/v1/kv"));
        await Put("/kv-store/v1/kv/%FF%C3", """{"value":1}""");

        Assert.Equal(
            "\u001fbase64 /8M=",
            (await Document("/kv-store/v1/kv")).GetProperty("keys").EnumerateArray().Single().GetString()
        );
    }

    [Theory]
    [InlineData("limit=many")]
    [InlineData("after=-1")]
    public async Task A_limit_that_is_no_number_is_refused(string query) =>
        Assert.Equal(400, await Status($"/kv-store/v1/kv?{query}"));
}
