namespace Failover.Client.Tests.Commands;

public sealed class KeysCommandTests
{
    [Fact]
    public async Task All_pages_are_read_and_sorted()
    {
        await using var node = await FakeNode.StartAsync(request =>
            request.Target switch
            {
                "/kv-store/v1/kv?prefix=a%26" => """{"keys":["a&z","a&\nb"],"next":"7"}""",
                "/kv-store/v1/kv?prefix=a%26&after=7" => """{"keys":[],"next":"9"}""",
                "/kv-store/v1/kv?prefix=a%26&after=9" => """{"keys":["a&c"]}""",
                _ => new FakeAnswer(400),
            }
        );

        (await CommandRun.AgainstAsync(node, "keys", "a&")).Succeeds("a&\\nb\na&c\na&z");
        (await CommandRun.AgainstAsync(node, "keys", "a&", "--json")).Succeeds(
            "[\n  \"a&\\nb\",\n  \"a&c\",\n  \"a&z\"\n]"
        );
    }

    [Fact]
    public async Task A_Redis_pattern_gets_a_hint()
    {
        await using var node = await FakeNode.StartAsync("""{"keys":[]}""");

        Assert.Equal(
            new(0, "", "failover: warning: PREFIX is plain text; '*' is not a wildcard\n"),
            await CommandRun.AgainstAsync(node, "keys", "user:*")
        );
    }
}
