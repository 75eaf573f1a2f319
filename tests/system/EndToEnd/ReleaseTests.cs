using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using StackExchange.Redis;

namespace Failover.EndToEnd;

/// <summary>The way from a release to this one: stop, install, start. <c>tests/support/releases</c> has what they have stored.</summary>
[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class ReleaseTests
{
    [Fact]
    public Task A_formation_of_the_first_release_is_served_with_every_version_and_goes_on() =>
        GoesOn(
            "b218f3a",
            async formation =>
            {
                await formation.Until("app1", cluster => cluster.Level() == 4, "the minimum level", MaxWait);
                (await formation.Run("upgrade")).Succeeded();
                await formation.Until("app1", cluster => cluster.Level() == 5, "the newest level", MaxWait);
            },
            "--set",
            "failover.upgrade=Manual"
        );

    [Fact]
    [Trait("Build", "Source")]
    public async Task A_majority_opens_an_older_formation_and_the_missing_node_joins_later()
    {
        // Only app2 is in sync in this fixture.
        await using var formation = await StoredRelease.Start("3f90a65", stored =>
            stored.StartNodes("monitor1", "app2")
        );

        await formation.Until("app2", cluster => cluster.Level() == 4, "the minimum level", MaxWait);
        await Until(async () => (await formation.Run("put", "after", "1")).ExitCode == 0, "a write succeeds");
        await formation.StartNode("app1");

        await formation.Whole(MaxWait);
        await formation.Until("app2", cluster => cluster.Level() == 5, "the newest level", MaxWait);
        await using var file = StoredRelease.Open("3f90a65.json.gz");
        var expected = (await JsonSerializer.DeserializeAsync<Dictionary<string, JsonElement>>(file))!;
        using var map = JsonDocument.Parse(await formation.StateOf("app2"));
        Assert.Equal(expected.Count + 1, map.RootElement.EnumerateObject().Count());
        Assert.Equal(await formation.StateOf("app1"), await formation.StateOf("app2"));
    }

    [Fact]
    [Trait("Build", "Source")]
    public Task Data_of_the_second_release_opens_whole_with_its_log_pipeline() =>
        GoesOn(
            "3f90a65",
            async formation =>
            {
                var logs = $"{formation.Node("monitor1").Http}/api/logs";
                using var posted = await formation.Http.PostAsJsonAsync(
                    logs,
                    new
                    {
                        level = "INFO",
                        source = "demo",
                        message = "301",
                    }
                );
                posted.EnsureSuccessStatusCode();
                var messages = Array.Empty<string?>();
                await Until(
                    async () =>
                    {
                        var found = await formation.Http.GetFromJsonAsync<JsonElement>($"{logs}?limit=1000");
                        messages =
                        [
                            .. found
                                .GetProperty("events")
                                .EnumerateArray()
                                .Select(e => e.GetProperty("message").GetString()),
                        ];
                        return messages.Length > 300;
                    },
                    "the new event is stored"
                );
                Assert.Equal(Enumerable.Range(1, 301).Select(i => $"{i}"), messages);
            },
            "--logs"
        );

    [Fact]
    public Task Redis_clients_find_the_databases_types_values_and_ttls_of_the_third_release() =>
        GoesOn("ae7d4e1", async formation =>
        {
            await using var redis = await ConnectionMultiplexer.ConnectAsync(formation.Node("monitor1").Redis);
            await using var file = StoredRelease.Open("ae7d4e1.redis.json.gz");
            // Each row is [database, key, type, value or fields, has a TTL], with keys and values in base64.
            foreach (var row in (await JsonSerializer.DeserializeAsync<JsonElement[]>(file))!)
            {
                var (database, key) = (redis.GetDatabase(row[0].GetInt32()), row[1].GetBytesFromBase64());
                object? value = row[2].ValueEquals("hash")
                    ? (await database.HashGetAllAsync(key)).ToDictionary(f => $"{f.Name}", f => (byte[]?)f.Value)
                    : (byte[]?)await database.StringGetAsync(key);
                Assert.True(JsonElement.DeepEquals(row[3], JsonSerializer.SerializeToElement(value)), $"{row}");
                Assert.Equal(row[4].GetBoolean(), await database.KeyTimeToLiveAsync(key) is not null);
            }
        });

    private static async Task GoesOn(string release, Func<LocalFormation, Task>? check = null, params string[] options)
    {
        await using var formation = await StoredRelease.Start(release, options);
        await using var file = StoredRelease.Open($"{release}.json.gz");
        var expected = (await JsonSerializer.DeserializeAsync<Dictionary<string, JsonElement>>(file))!;
        var keys = $"{formation.Node("monitor1").Http}/kv-store/v1/kv";
        foreach (var (key, stored) in expected)
        {
            var found = await formation.Http.GetFromJsonAsync<JsonElement>($"{keys}/{Uri.EscapeDataString(key)}");
            Assert.Equal((key, stored[0].GetInt64()), (key, found.GetProperty("version").GetInt64()));
            Assert.True(JsonElement.DeepEquals(stored[1], found.GetProperty("value")), key);
        }

        using var written = await formation.Http.PutAsJsonAsync($"{keys}/after", new { value = release });
        written.EnsureSuccessStatusCode();
        foreach (var node in new[] { "app1", "app2" })
        {
            using var map = JsonDocument.Parse(await formation.StateOf(node));
            Assert.Equal(
                expected.Keys.Append("after").OrderBy(HexOf, StringComparer.Ordinal),
                map.RootElement.EnumerateObject().Select(e => e.Name)
            );
        }

        if (check is not null)
            await check(formation);
    }

    /// <summary>Keys are listed in byte order, including non-UTF-8 keys, which JSON shows in base64.</summary>
    private static string HexOf(string key) =>
        Convert.ToHexString(
            key.Split(' ') is ["\u001fbase64", var encoded]
                ? Convert.FromBase64String(encoded)
                : Encoding.UTF8.GetBytes(key)
        );
}
