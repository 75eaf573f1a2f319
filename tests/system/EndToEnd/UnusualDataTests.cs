using System.Net.Http.Json;
using System.Text.Json;
using StackExchange.Redis;

namespace Failover.EndToEnd;

/// <summary>Whatever one interface has stored, the others can read, and a backup restores.</summary>
[Trait("Tier", "Slow")]
public sealed class UnusualDataTests : IAsyncLifetime
{
    private const string Entry = "monitor1";

    private LocalFormation _formation = null!;
    private ConnectionMultiplexer _connection = null!;

    private IDatabase Redis => _connection.GetDatabase();

    private string Http => _formation.Node(Entry).Http;

    public async ValueTask InitializeAsync()
    {
        _formation = await LocalFormation.Start("--empty");
        _connection = await ConnectionMultiplexer.ConnectAsync($"{_formation.Node(Entry).Redis},asyncTimeout=60000");
    }

    public async ValueTask DisposeAsync()
    {
        await _connection.DisposeAsync();
        await _formation.DisposeAsync();
    }

    [Fact]
    [Trait("Suite", "Full")]
    public async Task A_backup_restores_odd_documents_long_keys_and_elements_that_outgrow_a_request_as_JSON()
    {
        var (zeros, binary) = (new byte[1_500_000], Enumerable.Repeat((byte)0xFF, 1_000_000).ToArray());
        await Put("repeated", """{"value":{"a":1,"a":{"b":1,"b":2}}}""");
        await Put("expiring", """{"value":{"a":1,"a":2},"ttl":3600}""");
        await Put("surrogate", """{"value":{"\ud83d":"\ud83d"}}""");
        await Put($"db3%1F{new string('k', 1024)}", """{"value":1}""");
        await Redis.HashSetAsync("hash", "field", zeros);
        await Redis.StreamAddAsync("stream", [.. Enumerable.Range(0, 7).Select(i => new NameValueEntry(i, binary))]);
        var (file, before) = (Path.Combine(_formation.Directory, "map.jsonl"), await State());
        (await _formation.Run("export", file)).Succeeded();
        foreach (var key in JsonElement.Parse(before).EnumerateObject())
            (await _formation.Run("delete", key.Name)).Succeeded();

        var import = (await _formation.Run("import", file, "--no-bump")).Succeeded();

        Assert.StartsWith("imported 6 keys", import.Output, StringComparison.Ordinal);
        Assert.True(before == await State(), "the restored state differs");

        Task<string> State() => _formation.Http.GetStringAsync($"{Http}/state");
    }

    [Fact]
    public async Task Other_interfaces_read_and_change_what_only_one_can_store()
    {
        await Put("cut", """{"value":"\ud83d\ude00 \\ud83d \ud83d","ttl":3600}""");
        Assert.Equal("😀 \\ud83d \uFFFD", await Redis.StringGetAsync("cut"));
        Assert.Equal("😀 \\ud83d \uFFFD\n", (await _formation.Run("get", "cut")).Succeeded().Output);
        (await _formation.Run("get-state", "primary", "--json")).Succeeded();
        await Redis.StringAppendAsync("cut", "!");
        Assert.Equal("😀 \\ud83d \uFFFD!", await Redis.StringGetAsync("cut"));
        Assert.NotNull(await Redis.KeyTimeToLiveAsync("cut"));

        await Redis.StringSetAsync(new byte[] { 0xAC, 0xED }, "binary");
        var listing = await _formation.Http.GetFromJsonAsync<JsonElement>($"{Http}/kv-store/v1/kv?prefix=%AC");
        Assert.Equal("\u001fbase64 rO0=", Assert.Single(listing.GetProperty("keys").EnumerateArray()).GetString());
        using (var watch = new StreamReader(await _formation.Http.GetStreamAsync($"{Http}/events?key=%AC%ED")))
        {
            var line = "";
            while (line?.StartsWith("data:", StringComparison.Ordinal) == false)
                line = await watch.ReadLineAsync();
            Assert.Contains("\"binary\"", line, StringComparison.Ordinal);
        }

        var (file, job) = (Path.Combine(_formation.Directory, "jobs.jsonl"), new string('j', 2 << 20));
        await File.WriteAllTextAsync(file, $$"""{"key":"jobs","value":["{{job}}"],"type":"list"}""");
        (await _formation.Run("import", file, "--no-bump")).Succeeded();
        Assert.Equal(job.Length, (await Redis.ListRightPopLeftPushAsync("jobs", "active")).Length());
    }

    [Fact]
    public async Task An_import_from_the_formation_itself_is_refused()
    {
        await Redis.ListRightPushAsync("jobs", [.. Enumerable.Range(0, 3000).Select(i => (RedisValue)$"{i, 40}")]);

        var import = await _formation.Run("import", $"redis://{_formation.Node("app2").Redis}");

        Assert.Equal(3000, await Redis.ListLengthAsync("jobs"));
        Assert.Equal(1, import.ExitCode);
        Assert.Contains("an address of the target formation itself", import.Error, StringComparison.Ordinal);
    }

    private async Task Put(string key, string body)
    {
        using var content = new StringContent(body, null, "application/json");
        using var response = await _formation.Http.PutAsync($"{Http}/kv-store/v1/kv/{key}", content);
        response.EnsureSuccessStatusCode();
    }
}
