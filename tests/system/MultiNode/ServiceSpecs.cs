using System.Collections.Concurrent;
using Akka.Actor;
using Failover.Node;
using Failover.Node.Api;
using Failover.Node.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Failover.MultiNode;

public sealed class ServiceSpecs : MultiNodeSpec
{
    [Fact]
    public async Task A_service_moves_with_the_primary_ends_there_before_it_begins_here_and_can_no_longer_write()
    {
        var terms = CreateTestProbe();
        var lateWrites = new ConcurrentQueue<Task<long>>();
        await using var formation = await StartFormation(
            new FormationPlan
            {
                Settings = LongLease.Settings,
                Configure = program =>
                    program.AddPrimaryService<Worker>().Services.AddSingleton(terms.Ref).AddSingleton(lateWrites),
            }
        );
        var (first, second) = (formation.Primary, formation.Standby);
        await terms.ExpectMsgAsync($"{first} begins in 1");

        var moved = await formation.Operate("monitor1", new Operation.Switchover(null, null));
        Assert.Null(moved.Refusal);
        await terms.ExpectMsgAsync($"{first} ends in 1");
        await terms.ExpectMsgAsync($"{second} begins in 2");
        Assert.Equal("conflict", (await Assert.ThrowsAsync<MapException>(() => lateWrites.First())).Reason);
        await formation.Stop(second);
        await terms.ExpectMsgAsync($"{second} ends in 2");
        await terms.ExpectMsgAsync($"{first} begins in 3");
        await terms.ExpectNoMsgAsync(TimeSpan.Zero);
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task Of_two_sites_the_active_one_runs_the_service_and_the_other_one_only_when_it_has_taken_over()
    {
        var terms = CreateTestProbe();
        var data = Directory.CreateTempSubdirectory("failover-");
        var ports = (A: FreePort.Take(), B: FreePort.Take());
        var (a, b) = (await Start("a", ports.A, ports.B), await Start("b", ports.B, ports.A));
        await using (a.App)
        await using (b.App)
        {
            await terms.ExpectMsgAsync("a begins in 1000001");
            await AwaitAssertAsync(() => Assert.Equal(0, b.Service.Sites!.Describe().Lag));
            Assert.False(b.Service.Current.Partitions.Single().Serving);

            Assert.Null((await a.Service.Sites!.HandOver("b", null, Journal.Timeout, CancellationToken.None)).Refusal);

            await terms.ExpectMsgAsync("a ends in 1000001");
            await terms.ExpectMsgAsync("b begins in 2000001");
            await terms.ExpectNoMsgAsync(TimeSpan.Zero);
            Assert.False(a.Service.Current.Partitions.Single().Serving);
        }

        data.Delete(recursive: true);

        Task<RunningNode> Start(string site, int http, int other) =>
            SingleNode.Start(
                site,
                Path.Combine(data.FullName, site),
                program =>
                    program
                        .AddPrimaryService<Worker>()
                        .Services.AddSingleton(terms.Ref)
                        .AddSingleton(new ConcurrentQueue<Task<long>>()),
                [
                    .. LongLease.Settings,
                    $"failover.http.port = {http}",
                    $"failover.site.name = {site}",
                    $"failover.site.first = {(site == "a" ? "on" : "off")}",
                    $"failover.site.follow = [\"http://127.0.0.1:{other}\"]",
                    "failover.site.takeover-after = 1 s",
                ]
            );
    }

    [Fact]
    public async Task A_program_sees_in_its_own_copy_of_the_map_what_another_ones_has_written()
    {
        await using var formation = await StartFormation();
        var here = formation[formation.Standby].App.Services.GetRequiredService<IReplicatedMap>();
        var there = formation[formation.Primary].App.Services.GetRequiredService<IReplicatedMap>();
        using var timeout = new CancellationTokenSource(Journal.Timeout);
        await using var watched = here.WatchAsync<string>("color", timeout.Token).GetAsyncEnumerator();
        Assert.True(await watched.MoveNextAsync());
        Assert.Null(watched.Current);

        var version = await there.PutAsync("color", "green");

        Assert.True(await watched.MoveNextAsync());
        Assert.Equal(new MapEntry<string>("green", version), watched.Current);
    }

    private sealed class Worker(
        IActorRef terms,
        ConcurrentQueue<Task<long>> lateWrites,
        INodeService node,
        IReplicatedMap map
    ) : IPrimaryService
    {
        public async Task RunAsync(PrimaryTerm term)
        {
            terms.Tell($"{node.Self} begins in {term.Epoch}");
            await Task.Delay(Timeout.Infinite, term.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lateWrites.Enqueue(map.PutAsync("worker", node.Self.Value));
            terms.Tell($"{node.Self} ends in {term.Epoch}");
        }
    }
}
