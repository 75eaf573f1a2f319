namespace Failover.Redis.Tests.Execution;

public sealed class LargeHashTests : IDisposable
{
    private readonly TestServer _server = new();

    public void Dispose() => _server.Dispose();

    [Theory]
    [InlineData(8)]
    [InlineData(100)]
    public void A_scan_of_long_fields_honours_its_count(int fields)
    {
        Fill(fields, new string('v', 70));
        var (names, cursor) = (new List<string>(), "0");
        do
        {
            var reply = _server.Client.Ask("HSCAN", "h", cursor, "COUNT", "3");
            Assert.InRange(NamesIn(reply).Length, 1, 3);
            names.AddRange(NamesIn(reply));
            cursor = reply.Split('|')[2];
        } while (cursor != "0");

        Assert.Equal((fields, fields), (names.Count, names.Distinct().Count()));
    }

    [Fact]
    public void Random_fields_of_a_large_hash_are_distinct_and_vary()
    {
        Fill(5_000, "v");

        var draws = Enumerable.Range(0, 20).Select(_ => NamesIn(_server.Client.Ask("HRANDFIELD", "h", "50"))).ToArray();

        Assert.All(draws, names => Assert.Equal(50, names.Distinct().Count()));
        Assert.InRange(draws.SelectMany(names => names).Distinct().Count(), 500, 1_000);
    }

    private static string[] NamesIn(string reply) => [.. reply.Split('|').Where(word => word.StartsWith('f'))];

    private void Fill(int fields, string value) =>
        _server.Client.Ask(["HSET", "h", .. Enumerable.Range(0, fields).SelectMany(i => new[] { $"f{i}", value })]);
}
