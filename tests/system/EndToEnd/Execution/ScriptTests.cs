using static Failover.EndToEnd.Execution.SmallHeapFormation;

namespace Failover.EndToEnd.Execution;

[Trait("Tier", "Slow")]
[Collection(SmallHeapFormation.Name)]
public sealed class ScriptTests(SmallHeapFormation shared)
{
    [Fact]
    public async Task A_loaded_script_is_available_on_every_node_and_after_a_failover()
    {
        var primary = (await shared.Whole()).Primary()!;
        using var loader = await shared.Connect(primary);
        var sha = loader.Ask("SCRIPT", "LOAD", "return redis.call('set', KEYS[1], 1)").Split('|')[1];

        await RunEverywhere(except: null);
        shared.Formation.Kill(primary);
        await RunEverywhere(except: primary);
        await shared.Whole();
        await RunEverywhere(except: null);

        async Task RunEverywhere(string? except)
        {
            foreach (var node in shared.Formation.Nodes.Where(node => node.Name != except))
            {
                using var client = await shared.Connect(node.Name);
                Assert.Equal("*1|:1", client.Ask("SCRIPT", "EXISTS", sha));
                Assert.All(Tags, tag => Assert.Equal("+OK", client.Ask("EVALSHA", sha, "1", $"{tag}loaded")));
            }
        }
    }

    [Fact]
    public async Task A_script_may_discover_thousands_of_keys_one_by_one()
    {
        await shared.Whole();
        using var client = await shared.Connect(Entry);
        Assert.Equal(
            "+OK",
            client.Ask(["MSET", .. Enumerable.Range(0, 3000).SelectMany(i => new[] { $"{{b}}chain{i}", "v" })])
        );

        const string script = "local i = 0 while redis.call('exists', KEYS[1] .. i) == 1 do i = i + 1 end return i";
        Assert.Equal(":3000", client.Ask("EVAL", script, "1", "{b}chain"));
    }

    [Theory]
    [InlineData("while true do end")]
    [InlineData("string.find(string.rep('a,', 400), '(.*),(.*),(.*),(.*);')")]
    public async Task A_slow_script_is_rolled_back_without_a_failover_or_blocking_other_partitions(string endless)
    {
        var before = await shared.Whole();
        var colocated = Partitions.GroupBy(p => before.Primary(p), p => Tags[p]).First(tags => tags.Count() > 1);
        var (slowKey, otherKey) = ($"{colocated.First()}slow", $"{colocated.Last()}other");
        var failovers = await Failovers();
        using var slow = await shared.Connect(colocated.Key);
        using var other = await shared.Connect(colocated.Key);

        var writes = Task.Run(() =>
        {
            for (var i = 0; i < 300; i++)
                Assert.Equal("+OK", other.Ask("SET", otherKey, "v"));
        });
        // Blocked writes would advance only between two scripts.
        for (var scripts = 0; scripts == 0 || !writes.IsCompleted; scripts++)
        {
            Assert.InRange(scripts, 0, 15);
            Assert.Contains(
                "longer than 1 s",
                slow.Ask("EVAL", $"redis.call('set', KEYS[1], 1) {endless}", "1", slowKey)
            );
        }

        await writes;
        Assert.Equal("$-1", slow.Ask("GET", slowKey));
        Assert.Equal(failovers, await Failovers());
    }

    [Fact]
    public async Task A_script_is_killed_through_any_node_and_changes_nothing()
    {
        await shared.Whole();
        using var slow = await shared.Connect(Entry);
        using var killer = await shared.Connect(Entry);
        Assert.Equal("-NOTBUSY No scripts in execution right now.", killer.Ask("SCRIPT", "KILL"));

        var reply = Task.Run(() => slow.Ask("EVAL", "redis.call('set', KEYS[1], 1) while true do end", "1", "killed"));
        while (killer.Ask("SCRIPT", "KILL") != "+OK" && !reply.IsCompleted) { }

        Assert.StartsWith("-ERR Script killed by user", await reply, StringComparison.Ordinal);
        Assert.Equal(":0", killer.Ask("EXISTS", "killed"));
    }

    /// <summary>Epochs also advance when primaries are rebalanced after another test.</summary>
    private async Task<int> Failovers() =>
        (await shared.Formation.MovesAfter(0)).Count(move => move.GetProperty("kind").GetString() == "failover");
}
