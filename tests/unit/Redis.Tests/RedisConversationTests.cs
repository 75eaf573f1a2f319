namespace Failover.Redis.Tests;

/// <summary>The client that the tests, the chaos test and the benchmarks share.</summary>
public sealed class RedisConversationTests
{
    [Fact]
    public void Commands_are_lists_of_strings_with_their_lengths() =>
        Assert.Equal(
            "*2\r\n$4\r\nKEYS\r\n$1\r\n*\r\n*1\r\n$4\r\nPING\r\n"u8,
            RedisConversation.Encode(["KEYS", "*"], ["PING"])
        );

    [Theory]
    [InlineData("+OK\r\n", "OK")]
    [InlineData(":-7\r\n", "-7")]
    [InlineData("-READONLY no\r\n", "-READONLY no")]
    [InlineData("$5\r\na\r\nbc\r\n", "a\r\nbc")]
    [InlineData("$-1\r\n", "$-1")]
    [InlineData("*3\r\n$4\r\nname\r\n*1\r\n:1\r\n$0\r\n\r\n", "name 1 ")]
    public async Task Answers_of_every_kind_are_text(string bytes, string expected)
    {
        using var redis = Receiving($"{bytes}+next\r\n");

        Assert.Equal(expected, (await redis.ReadAsync()).Text);
        Assert.Equal("next", (await redis.ReadAsync()).Text);
    }

    [Fact]
    public async Task Values_are_flattened_and_an_error_among_them_is_thrown()
    {
        using var redis = Receiving("*3\r\n$-1\r\n*1\r\n:1\r\n$2\r\n-a\r\n*-1\r\n*2\r\n+OK\r\n-ERR no\r\n$2\r\na");

        Assert.Equal<string?>([null, "1", "-a"], await redis.ReadValues());
        Assert.Empty(await redis.ReadValues());
        Assert.Equal("-ERR no", (await Assert.ThrowsAsync<InvalidDataException>(redis.ReadValues)).Message);
        await Assert.ThrowsAsync<EndOfStreamException>(redis.ReadValues);
    }

    [Fact]
    public async Task A_pipeline_gets_its_replies_in_order_also_when_they_exceed_the_buffer()
    {
        using var server = new TestServer();
        using var redis = await RedisConversation.OpenAsync((System.Net.IPEndPoint)server.EndPoint);
        var value = new string('x', 100_000);

        await redis.SendAsync([
            ["SET", "k", value],
            ["MGET", "k", "none"],
        ]);

        Assert.Equal<string?>(["OK"], await redis.ReadValues().WaitAsync(TimeSpan.FromSeconds(20)));
        Assert.Equal<string?>([value, null], await redis.ReadValues().WaitAsync(TimeSpan.FromSeconds(20)));
    }

    private static RedisConversation Receiving(string bytes) => new(new MemoryStream(Encoding.Latin1.GetBytes(bytes)));
}
