// An Akka.Hosting application with its own cluster. Stock is a ClusterSingleton, and Payments has become a primary actor.
// Start it three times, with FAILOVER_N set to 1, 2 and 3. Kill a process, and the others print how long each actor was away.
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Failover.Node;
using Shop;

var builder = Host.CreateApplicationBuilder(args);
var port = 4170 + builder.Configuration.GetValue<int>("FAILOVER_N");
string[] seeds = [.. Enumerable.Range(4171, 3).Select(seed => $"akka.tcp://shop@127.0.0.1:{seed}")];
builder.Services.AddAkka("shop", akka => akka.WithRemoting("127.0.0.1", port)
        .WithClustering(new ClusterOptions { SeedNodes = seeds })
        .WithSingleton<Stock>("stock", Props.Create<Stock>())
        .WithActors(
            (system, _, resolver) =>
            {
                system.ActorOf(resolver.Props<Customer<Stock>>());
                system.ActorOf(resolver.Props<Customer<Payments>>());
            }
        ));

// This replaces .WithSingleton<Payments>("payments", Props.Create<Payments>()). The actor and its callers are unchanged.
builder.AddFailover("node.conf").AddPrimaryActor<Payments>("payments", (_, _, _, _) => Props.Create<Payments>());
builder.Build().Run();
