using System.Net.Http.Json;
using Akka.Actor;
using Failover.Messages;
using Failover.Node.Api;

namespace Failover.MultiNode;

public sealed class RestartSpecs : MultiNodeSpec
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_whole_formation_that_is_started_again_has_kept_everything(bool gracefully)
    {
        await using var formation = await StartFormation();
        var writer = formation.StartWriter("monitor1");
        await writer.ExpectWrites(50);
        var written = await writer.Stop();
        var (id, epoch) = (formation.State.Formation, formation.View.Epoch);

        // The last one to stop has nobody to hand over to, and must not wait for somebody.
        foreach (var node in formation.Running.ToArray())
        {
            await (gracefully ? formation.Stop(node) : formation.Kill(node));
            foreach (var other in formation.Running)
                await formation.ProbeOf(other).ExpectGone(node);
        }

        await formation.StartAll();
        await formation.ExpectEpochAfter(epoch);
        await formation.AwaitInSync();

        Assert.Equal(id, formation.State.Formation);
        await formation.Put("monitor1", "after", "1");
        await formation.AwaitEntries(written.Append(new("after", "1")), "app1", "app2");
    }

    [Fact]
    public async Task A_node_that_stops_gracefully_hands_over_first()
    {
        await using var formation = await StartFormation();
        var (primary, standby) = (formation.Primary, formation.Standby);
        var writer = formation.StartWriter("monitor1");
        await writer.ExpectWrites(20);

        await formation.Stop(primary);
        await writer.ExpectWrites(20);

        await writer.Stop();
        Assert.Equal(standby, formation.Primary);
        Assert.Contains(formation.State.History, e => e.Reason == $"{primary} is stopping");
        Assert.Equal(new Epoch(2), formation.View.Epoch);
    }

    [Fact]
    public async Task A_node_that_stops_before_it_has_learned_of_its_promotion_hands_over_too()
    {
        await using var formation = await StartFormation();
        await formation.AwaitInSync();
        var (primary, standby) = (formation.Primary, formation.Standby);
        var observer = await formation[standby].System.ActorSelection("/user/observer").ResolveOne(Journal.Timeout);
        ((IInternalActorRef)observer).Suspend();

        Assert.Null((await formation.Operate("monitor1", new Operation.Switchover(null, null))).Refusal);
        await formation.Stop(standby);

        await formation.ExpectEpochAfter(new Epoch(2));
        Assert.Equal(primary, formation.Primary);
        Assert.Contains(formation.State.History, e => e.Reason == $"{standby} is stopping");
    }

    [Fact]
    public async Task A_node_that_keeps_its_data_in_memory_joins_anew_after_a_restart()
    {
        await using var formation = await StartFormation(
            new FormationPlan().With("failover.replication.durability = memory")
        );
        var previous = formation.View.Primary;
        await formation.Put("monitor1", "before", "1");

        await formation.Kill(previous.Node.Value);
        await formation.Put("monitor1", "meanwhile", "2");
        await formation.Start(previous.Node.Value);
        await formation.AwaitInSync();

        Assert.DoesNotContain(previous, formation.View.InSync);
        await formation.AwaitEntries([new("before", "1"), new("meanwhile", "2")], "app1", "app2");
    }

    [Fact]
    public async Task A_standby_that_missed_more_than_the_log_keeps_gets_a_snapshot()
    {
        await using var formation = await StartFormation(
            new FormationPlan().With("failover.replication.snapshot-after = 64 KiB")
        );
        var standby = formation.Standby;
        await formation.Kill(standby);
        var writer = formation.StartWriter(formation.Primary);
        await writer.ExpectWrites(200);
        var written = (await writer.Stop()).ToDictionary();
        foreach (var i in Enumerable.Range(0, 20))
            await formation.Put("monitor1", $"large-{i}", written[$"large-{i}"] = $"\"{new string('x', 8_000)}\"");

        // The primary's log is gone as far as its snapshot reaches, in memory too once it was restarted.
        var primary = formation.Primary;
        await formation.Kill(primary);
        await formation.Start(primary);
        await formation.ExpectEpochAfter(new Epoch(1));
        await formation.Start(standby);
        await formation.AwaitInSync();

        await formation.AwaitEntries(written, "app1", "app2");
    }

    [Fact]
    public async Task A_voter_whose_disk_was_lost_votes_again_once_the_others_have_told_it_what_it_forgot()
    {
        await using var formation = await StartFormation();
        var (primary, standby) = (formation.Primary, formation.Standby);
        await formation.Put("monitor1", "before", "1");
        await formation.Kill(standby);
        formation.LoseDisk(standby);
        await formation.Start(standby);
        await formation.AwaitInSync();
        await formation
            .ProbeOf(standby)
            .Events.FishForMessageAsync<OperatorEvent>(e =>
                e.Kind == "membership" && e.Message.StartsWith($"{standby} is voting again", StringComparison.Ordinal)
            );

        // Now every majority needs it.
        await formation.Kill("monitor1");
        await formation.Put(primary, "after", "2");
        await formation.Operate(primary, new Operation.SetPaused(true));

        await formation.AwaitEntries([new("before", "1"), new("after", "2")], "app1", "app2");
        Assert.True(formation.State.Paused);
    }

    [Fact]
    public async Task A_request_over_http_waits_for_the_new_primary()
    {
        await using var formation = await StartFormation();
        using var http = new HttpClient { BaseAddress = formation["monitor1"].Url };
        using var before = await http.PutAsJsonAsync("kv-store/v1/kv/k", new { value = 1 });
        before.EnsureSuccessStatusCode();

        var killed = formation.Kill(formation.Primary);
        using var after = await http.PutAsJsonAsync("kv-store/v1/kv/k", new { value = 2 });

        after.EnsureSuccessStatusCode();
        await killed;
        Assert.Equal("2", await formation.Get("monitor1", "k"));
    }
}
