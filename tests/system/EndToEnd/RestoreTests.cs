using System.Net.Http.Json;
using System.Text.Json;
using StackExchange.Redis;

namespace Failover.EndToEnd;

[Trait("Tier", "Slow")]
public sealed class RestoreTests
{
    [Fact]
    [Trait("Suite", "Full")]
    public async Task Each_restore_of_a_backup_issues_larger_tokens_than_the_formation_before()
    {
        await using var first = await LocalFormation.Start("--nodes", "1", "--partitions", "2");
        var file = Path.Combine(first.Directory, "old.jsonl");
        await File.WriteAllTextAsync(file, """{"key":"color","value":"green","version":300}""");
        var issued = await Tokens(first, "app1");
        (await first.Run("import", file)).Succeeded();
        Assert.Equal("1", (await first.Run("get", "a")).Succeeded().Output.Trim());
        await IssuesLarger(first, "app1");

        await using var second = await LocalFormation.Start("--sites", "2", "--nodes", "1", "--partitions", "2");
        (await second.Run("import", file)).Succeeded();
        await IssuesLarger(second, "a-app1");
        (await second.Run("site", "handover", "--timeout", "30")).Succeeded();
        Assert.Equal("green", (await second.Run("get", "color")).Succeeded().Output.Trim());
        await IssuesLarger(second, "b-app1");

        async Task IssuesLarger(LocalFormation formation, string node)
        {
            var highest = issued.Max();
            issued = await Tokens(formation, node);
            Assert.All(issued, token => Assert.InRange(token, highest + 1, 1L << 53));
        }
    }

    [Fact]
    public async Task A_truncated_or_filtered_backup_is_imported_only_on_request()
    {
        await using var formation = await LocalFormation.Start("--nodes", "1");
        (await formation.Run("put", "lock", "me", "--ttl", "600")).Succeeded();
        (await formation.Run("put", "x", "1")).Succeeded();
        (await formation.Run("put", "z", "me", "--ttl", "600")).Succeeded();
        var lines = await Export();

        Assert.Empty((await Import(lines)).Succeeded().Error);
        foreach (var kept in new[] { 1, lines.Length - 2, lines.Length - 1 })
            Assert.Contains("is truncated after", (await Import(lines[..kept])).Error, StringComparison.Ordinal);
        Assert.Contains("is empty", (await Import([])).Error, StringComparison.Ordinal);
        (await Import(lines[..1], "--partial")).Succeeded();
        Assert.Contains("was filtered", (await Import([lines[0], lines[^1]])).Error, StringComparison.Ordinal);
        (await Import([lines[0], lines[^2]], "--partial")).Succeeded();
        (await Import(lines[1..2], "--partial")).Succeeded();
        (await formation.Run("put", "lock", "for good")).Succeeded();
        (
            await Import(
                (await Export()).Where(line => !line.Contains("\"ttl\":", StringComparison.Ordinal)),
                "--ignore-checksums"
            )
        ).Succeeded();

        async Task<string[]> Export() => (await formation.Run("export")).Succeeded().Output.TrimEnd().Split('\n');

        async Task<CommandResult> Import(IEnumerable<string> content, params string[] options)
        {
            var file = Path.Combine(formation.Directory, "map.jsonl");
            await File.WriteAllLinesAsync(file, content);
            return await formation.Run(["import", file, .. options]);
        }
    }

    [Fact]
    public async Task A_backup_keeps_types_bytes_and_deadlines()
    {
        await using var formation = await LocalFormation.Start("--nodes", "2", "--partitions", "2");
        await using var connection = await ConnectionMultiplexer.ConnectAsync(formation.Node("app1").Redis);
        var (redis, file) = (connection.GetDatabase(), Path.Combine(formation.Directory, "map.jsonl"));
        byte[] raw = [0xFF, 0, 0xFE];
        HashEntry[] fields =
        [
            new(raw, raw),
            .. Enumerable.Range(0, 3000).Select(i => new HashEntry($"00{i}", new string('x', 500))),
        ];
        foreach (var some in fields.Chunk(100))
            await redis.HashSetAsync("a", some);
        await redis.KeyExpireAsync("a", TimeSpan.FromHours(1));
        await redis.StringSetAsync(raw, raw);
        var deadline = (await redis.KeyExpireTimeAsync("a"))!.Value;

        var keys = (long)await redis.ExecuteAsync("DBSIZE");
        var exported = (await formation.Run("export", file)).Succeeded();
        await redis.StringSetAsync("a", "another type");
        await redis.KeyDeleteAsync(raw);
        await File.AppendAllLinesAsync(
            file,
            ["""{"key":"b","value":1,"ttl":60,"expiresAt":1}""", "{\"key\":\"old\",\"value\":{ \t \"f\":1}}"]
        );
        var imported = (await formation.Run("import", file, "--ignore-checksums")).Succeeded();

        Assert.StartsWith($"exported {keys} keys", exported.Output);
        Assert.StartsWith($"imported {keys + 1} keys", imported.Output);
        Assert.Contains("skipped 1 key that expired", imported.Error);
        Assert.False(await redis.KeyExistsAsync("b"));
        Assert.Equal(fields, await redis.HashGetAllAsync("a"));
        Assert.Equal(deadline, (await redis.KeyExpireTimeAsync("a"))!.Value, TimeSpan.FromMilliseconds(200));
        Assert.Equal(raw, (byte[]?)await redis.StringGetAsync(raw));
        Assert.Equal(RedisType.Hash, await redis.KeyTypeAsync("old"));
        foreach (var node in formation.Nodes)
        {
            var read = await formation.Http.GetFromJsonAsync<JsonElement>($"{node.Http}/kv-store/v1/kv/a");
            Assert.Equal(fields.Length, read.GetProperty("value").GetPropertyCount());
        }
    }

    /// <summary>The version and epoch of a write to each of two partitions.</summary>
    private static async Task<List<long>> Tokens(LocalFormation formation, string node)
    {
        List<long> tokens = [];
        foreach (var key in "ab")
        {
            using var response = await formation.Http.PutAsJsonAsync(
                $"{formation.Node(node).Http}/kv-store/v1/kv/{key}",
                new { value = 1 }
            );
            var written = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
            tokens.AddRange(written.GetProperty("version").GetInt64(), written.GetProperty("epoch").GetInt64());
        }

        return tokens;
    }
}
