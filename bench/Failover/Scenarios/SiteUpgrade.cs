using System.Diagnostics;
using System.Text.Json;
using Failover.Core.Membership;
using Failover.Formation;
using StackExchange.Redis;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>
/// Upgrades two sites, the active one first in odd rounds and last in even ones. The copy must continue at every step.
/// Then the active site is lost: deadlines must survive, and a hash edit that was not copied must be importable.
/// </summary>
internal sealed class SiteUpgrade(LocalFormation formation)
{
    private static readonly TimeSpan Ttl = TimeSpan.FromHours(1);
    private static readonly TimeSpan MaxTtlError = TimeSpan.FromSeconds(1);

    private int _fields;

    public static async Task<Row> Run(Order order)
    {
        var options = order.Options.ToList();
        var from = await Release.Build(Release.TakeCommit(options, "--from") ?? Upgrade.PreviousRelease);
        var rows = new List<Row>();
        for (var round = 1; round <= order.Rounds; round++)
            rows.Add(
                await Stage.On(from, ["--sites", "2", "--set", "failover.site.takeover-after=3s", .. options], f =>
                    new SiteUpgrade(f).Run(round % 2 == 1 ? "ab" : "ba")
                )
            );
        return new Row("site-upgrade", [.. rows.SelectMany(r => r.Columns)], [.. rows.SelectMany(r => r.Broken)]);
    }

    private async Task<Row> Run(string sites)
    {
        await WriteAndAwaitCopy('a', 'b');
        formation.Command = CommandLine.Assembly;
        foreach (var site in sites)
        {
            foreach (var node in NodesOf(site))
            {
                await formation.StopNode(node);
                await formation.StartNode(node);
                await Until(site, c => c.AllAreMembers() && c.InSync().Length == 2, "is in sync");
            }
            await Until(site, c => c.Level() == Level.Newest.Value, "has the newest level");
            await WriteAndAwaitCopy('a', 'b');
        }
        await Until('a', c => !c.GetProperty("site").GetProperty("awaitsUpgrade").GetBoolean(), "executes");
        var setAt = await Redis('a', async db =>
        {
            await db.StringSetAsync("lock", "me", Ttl);
            return Stopwatch.GetTimestamp();
        });
        await WriteAndAwaitCopy('a', 'b');

        await LoseActiveSiteAfterAnEdit();
        var error = await Redis('b', async db =>
            (await db.KeyTimeToLiveAsync("lock") ?? default) + Stopwatch.GetElapsedTime(setAt) - Ttl
        );
        var broken = new List<string>();
        if (error.Duration() > MaxTtlError)
            broken.Add($"the takeover moved a deadline by {Row.Ms(error)}");

        await Start('a');
        await WriteAndAwaitCopy('b', 'a');
        foreach (var tail in Directory.GetFiles(Path.Combine(formation.Directory, "a-app1", "tails")))
            (await formation.Run("import", tail)).Succeeded();
        if (
            await Redis('b', db => db.HashGetAsync("hash", ["field-1", "uncopied"]))
            is not [{ HasValue: true }, { HasValue: true }]
        )
            broken.Add("the tail file did not restore the hash");
        return new Row("", [($"{sites[0]} first: deadline moved", Row.Ms(error))], broken);
    }

    private async Task LoseActiveSiteAfterAnEdit()
    {
        NodesOf('b').ForEach(formation.Kill);
        await Redis('a', db => db.HashSetAsync("hash", "uncopied", 1));
        NodesOf('a').ForEach(formation.Kill);
        await Start('b');
        await Until(
            'b',
            c => c.GetProperty("site").GetProperty("active").GetString() == "b" && c.Serves() && c.Epoch() > 2_000_000,
            "takes over"
        );
    }

    private async Task WriteAndAwaitCopy(char active, char following)
    {
        var field = $"field-{++_fields}";
        await Redis(active, db => db.HashSetAsync("hash", field, 1));
        await Until(following, c => c.InSync().Length == 2, "is in sync");
        using var timeout = new CancellationTokenSource(Stage.Patience);
        while (!(await formation.StateOf($"{following}-app1")).Contains(field, StringComparison.Ordinal))
            await Task.Delay(50, timeout.Token);
    }

    private async Task Start(char site)
    {
        foreach (var node in NodesOf(site))
            await formation.StartNode(node);
    }

    private async Task<T> Redis<T>(char site, Func<IDatabase, Task<T>> command)
    {
        await using var redis = await BulkData.Connect(formation.Node($"{site}-app1"));
        return await command(redis.GetDatabase());
    }

    private Task<JsonElement> Until(char site, Func<JsonElement, bool> condition, string what) =>
        formation.Until($"{site}-app1", condition, $"site {site} {what}", Stage.Patience);

    private List<string> NodesOf(char site) => [.. formation.Nodes.Select(n => n.Name).Where(n => n[0] == site)];
}
