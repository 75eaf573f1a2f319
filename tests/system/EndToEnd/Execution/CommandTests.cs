namespace Failover.EndToEnd.Execution;

[Trait("Tier", "Slow")]
[Collection(SmallHeapFormation.Name)]
public sealed class CommandTests(SmallHeapFormation shared)
{
    [Theory]
    [InlineData("app1")]
    [InlineData("app2")]
    public async Task Mget_never_sees_half_of_an_mset(string node)
    {
        await shared.Whole();
        using var writer = await shared.Connect("app1");
        using var reader = await shared.Connect(node);
        string[] keys = [.. Enumerable.Range(0, 20).Select(i => $"{{b}}mget{i}")];
        void Write(int n) =>
            Assert.Equal("+OK", writer.Ask(["MSET", .. keys.SelectMany(key => new[] { key, $"v{n}" })]));
        Write(0);

        var seen = new HashSet<string>();
        var reading = Task.Run(() =>
        {
            while (seen.Count < 300)
                seen.Add(
                    Assert.Single(reader.Ask(["MGET", .. keys]).Split('|').Distinct(), part => part.StartsWith('v'))
                );
        });
        for (var n = 1; !reading.IsCompleted && n < 100_000; n++)
            Write(n);

        await reading.WaitAsync(MaxWait);
    }

    [Fact]
    public async Task Nothing_after_quit_is_executed()
    {
        await shared.Whole();
        foreach (var node in shared.Formation.Nodes)
        {
            using var client = await shared.Connect(node.Name);

            Assert.Equal("+OK", client.Say("SET quit before\r\nQUIT\r\nSET quit after\r\n"));
            Assert.Equal("+OK", client.Read());
            Assert.ThrowsAny<IOException>(client.Read);

            using var next = await shared.Connect(node.Name);
            Assert.Equal("$6|before", next.Ask("GETDEL", "quit"));
        }
    }
}
