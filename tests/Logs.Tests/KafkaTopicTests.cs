using Failover.Logs.Sources;

namespace Failover.Logs.Tests;

public sealed class KafkaTopicTests
{
    [Fact]
    public async Task Positions_count_for_their_own_topic_also_if_an_older_release_stored_them()
    {
        using var broker = new MockBroker();
        using var one = new KafkaSource("one", new() { ["bootstrap.servers"] = broker.Address });
        using var other = new KafkaSource("other", new() { ["bootstrap.servers"] = broker.Address });
        await one.Append(Events.Of("1"), default);
        var (_, positions) = await one.Take(1);
        var older = positions.ToDictionary(p => p.Key.Split('/')[^1], p => p.Value);
        await one.Append(Events.Of("2"), default);
        await other.Append(Events.Of("a", "b"), default);

        Assert.Equal("a", (await other.Take(1, positions)).Ids[0]);
        Assert.Equal(["2"], (await one.Take(1, older)).Ids);
    }
}
