namespace Failover.MapClient.Tests;

public sealed class KeyTextTests
{
    [Fact]
    public async Task A_key_with_an_unpaired_surrogate_is_refused_before_it_is_sent()
    {
        const string key = "a\ud800";
        await using var node = await FakeNode.StartAsync(_ => FakeAnswer.Problem(404, "no such key", "not-found"));
        using var client = new FailoverClient($"{node.Endpoint}");
        Func<Task>[] requests =
        [
            () => client.GetAsync<int>(key),
            () => client.PutAsync(key, 1),
            () => client.DeleteAsync(key),
            () => client.UpdateAsync(new Dictionary<string, object?> { ["a"] = 1, [key] = 1 }),
            () => client.WatchAsync<int>(key).FirstAsync().AsTask(),
            () => client.WatchPrefixAsync<int>(key).FirstAsync().AsTask(),
        ];

        foreach (var request in requests)
            Assert.Equal("bad-key", (await Assert.ThrowsAsync<MapException>(request)).Reason);
        Assert.Null(await client.GetAsync<int>("a\ud83d\ude00"));
    }
}
