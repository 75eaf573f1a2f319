using Akka.Actor;
using Akka.Hosting;
using Akka.Serialization;
using Failover.Client;
using Failover.Node;
using Failover.Node.Api;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Failover.MultiNode;

/// <summary>Applications that have an actor system of their own, or no web server.</summary>
public sealed class OwnActorSystemSpecs : MultiNodeSpec
{
    [Fact]
    public async Task The_applications_actors_get_replies_from_a_primary_actor_on_any_node()
    {
        await using var formation = await StartFormation(
            new FormationPlan
            {
                Configure = program => AddShop(program.AddPrimaryActor<Billing>("billing", BillingProps)),
            }
        );

        foreach (var node in formation.Running)
            Assert.Equal(formation.Primary, await Pay(formation[node].App.Services));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task Any_host_keeps_its_actor_system_and_its_settings_in_either_order(bool isWeb, bool isAkkaFirst)
    {
        using var data = new TemporaryDirectory();
        var (web, worker) = (
            Microsoft.AspNetCore.Builder.WebApplication.CreateSlimBuilder(),
            Host.CreateEmptyApplicationBuilder(new())
        );
        IHostApplicationBuilder builder = isWeb ? web : worker;
        var port = FreePort.Take();
        builder.Logging.ClearProviders();
        builder.Configuration.AddInMemoryCollection([
            new("akka:cluster:roles:0", "shop"),
            new("failover:akka:remote:dot-netty:tcp:port", $"{port}"),
        ]);
        var file = data.Write(
            "node.conf",
            $$"""
            failover { node = app1, voters = [app1], data-dir = "{{data["app1"]}}" }
            akka.cluster { roles = [data, monitor], seed-nodes = ["akka.tcp://failover@127.0.0.1:{{port}}"] }
            """
        );
        if (isAkkaFirst)
            AddShop(builder);
        builder.AddFailover(file, RunningNode.RelaxedTimeouts).AddPrimaryActor<Billing>("billing", BillingProps);
        if (!isAkkaFirst)
            AddShop(builder);
        builder.Services.AddDistributedMemoryCache().AddFailoverCache();

        using IHost host = isWeb ? web.Build() : worker.Build();
        await host.StartAsync();

        Assert.Equal("shop", host.Services.GetRequiredService<ActorSystem>().Name);
        Assert.Equal("app1", await Pay(host.Services));
        Assert.IsType<MemoryDistributedCache>(host.Services.GetRequiredService<IDistributedCache>());
        await using (var held = await host.Services.GetRequiredService<MapLocks>().AcquireAsync("report"))
            Assert.True(held.Token > 0);
        if (!isWeb)
        {
            using var http = new HttpClient();
            var node = Assert.Single(host.Services.GetRequiredService<INodeService>().Current.Nodes);
            Assert.Contains(
                "app1",
                await http.GetStringAsync(new Uri($"{node.Http}/cluster")),
                StringComparison.Ordinal
            );
        }

        await host.StopAsync();
    }

    [Fact]
    public async Task A_primary_actor_gets_the_applications_journal_and_serializers_but_not_its_other_settings()
    {
        using var data = new TemporaryDirectory();
        var started = CreateTestProbe();
        var node = await SingleNode.Start("app1", data.Path, program =>
        {
            program.Services.AddAkka("shop", akka =>
                akka.ConfigureLoggers(log => log.ClearLoggers())
                    .AddHocon("akka.persistence.journal.plugin = orders, orders.table = first", HoconAddMode.Append)
                    .AddHocon("orders.schema = second\nakka.actor.ask-timeout = 7s", HoconAddMode.Append)
                    .WithCustomSerializer("bills", [typeof(Checkout)], system => new ByteArraySerializer(system))
            );
            program.AddPrimaryActor<Billing>("billing", (system, _, resolver, _) =>
            {
                started.Ref.Tell(system);
                return resolver.Props<Billing>();
            });
        });

        var system = await started.ExpectMsgAsync<ActorSystem>(Journal.Timeout);
        await node.Stop();

        var config = system.Settings.Config;
        Assert.Equal("orders", config.GetString("akka.persistence.journal.plugin"));
        Assert.Equal(("first", "second"), (config.GetString("orders.table"), config.GetString("orders.schema")));
        Assert.IsType<ByteArraySerializer>(system.Serialization.FindSerializerForType(typeof(Checkout)));
        Assert.NotEqual("7s", config.GetString("akka.actor.ask-timeout"));
    }

    private static Props BillingProps(
        ActorSystem system,
        IActorRegistry registry,
        Akka.DependencyInjection.IDependencyResolver resolver,
        PrimaryTerm term
    ) => resolver.Props<Billing>();

    private static void AddShop(IHostApplicationBuilder builder) =>
        builder.Services.AddAkka("shop", akka =>
            akka.ConfigureLoggers(log => log.ClearLoggers())
                .WithActors(
                    (system, registry, resolver) =>
                        registry.Register<Checkout>(system.ActorOf(resolver.Props<Checkout>()))
                )
        );

    /// <summary>The checkout sends the first bill itself, and forwards the second.</summary>
    private static async Task<string> Pay(IServiceProvider services)
    {
        var checkout = services.GetRequiredService<IRequiredActor<Checkout>>().ActorRef;
        var billedBy = await checkout.Ask<string>(1, Journal.Timeout);
        Assert.Equal(billedBy, await checkout.Ask<string>(2, Journal.Timeout));
        return billedBy;
    }

    private sealed class Billing : ReceiveActor
    {
        public Billing(INodeService node) => Receive<int>(_ => Sender.Tell(node.Self.Value));
    }

    private sealed class Checkout : ReceiveActor
    {
        private IActorRef _customer = ActorRefs.Nobody;

        public Checkout(IRequiredActor<Billing> required)
        {
            var billing = required.ActorRef;
            Receive<int>(bill =>
            {
                _customer = Sender;
                billing.Tell(bill, bill == 1 ? Self : Sender);
            });
            Receive<string>(billedBy => _customer.Tell(billedBy));
        }
    }
}
