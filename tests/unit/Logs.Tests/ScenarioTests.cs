namespace Failover.Logs.Tests;

/// <summary>Whatever happens to the consumer: no event is lost, none is stored twice, and they keep their order.</summary>
public abstract class ScenarioTests(Pipeline pipeline)
{
    private protected const string Gateway = "monitor1";

    private LocalFormation Formation => pipeline.Formation;

    [Fact]
    public async Task Each_event_is_stored_once_although_its_process_is_killed_and_then_its_successor()
    {
        await using var sender = new SteadySender(pipeline, Gateway);
        var (first, epoch) = await pipeline.Consumer(Gateway);
        await sender.More(20);

        Formation.Kill(first);
        var (second, _) = await pipeline.Consumer(Gateway, after: epoch);
        // Without a majority nobody stores. The gateway goes on accepting.
        Formation.Kill(second);
        await sender.More(20);
        await pipeline.Heal(first, second);

        await sender.AllAreStored(Formation.Node(Gateway).Http);
    }

    /// <summary>To the others it is as if it were cut off; and when it goes on, it is in the middle of something.</summary>
    [Fact]
    public async Task Each_event_is_stored_once_although_it_is_frozen_and_wakes_up_after_its_successor_has_begun()
    {
        await using var sender = new SteadySender(pipeline, Gateway);
        var (first, epoch) = await pipeline.Consumer(Gateway);
        await sender.More(20);

        Formation.Freeze(first);
        await pipeline.Consumer(Gateway, after: epoch);
        await sender.More(20);
        Formation.Thaw(first);
        await sender.More(20);

        await sender.AllAreStored(Formation.Node(Gateway).Http);
        await pipeline.Heal(first);
    }

    [Fact]
    public async Task Each_event_is_stored_once_although_the_store_does_not_answer_for_a_while()
    {
        await using var sender = new SteadySender(pipeline, Gateway);
        var (consumer, _) = await pipeline.Consumer(Gateway);
        await sender.More(20);

        await using (await pipeline.StoreAway())
        {
            await pipeline.Opens("store", consumer);
            await sender.More(20);
        }

        await sender.AllAreStored(Formation.Node(Gateway).Http);
    }
}

/// <summary>Nothing but files.</summary>
[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class OneMachineTests(OneMachine pipeline) : ScenarioTests(pipeline), IClassFixture<OneMachine>;

/// <summary>Kafka's protocol between gateway and consumer, and PostgreSQL behind it where it is installed.</summary>
[Collection(nameof(PostgresServer))]
[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class SeveralMachinesTests(SeveralMachines pipeline)
    : ScenarioTests(pipeline),
        IClassFixture<SeveralMachines>
{
    [Fact]
    public async Task Each_event_is_stored_once_although_the_broker_does_not_answer_for_a_while()
    {
        await using var sender = new SteadySender(pipeline, Gateway);
        await pipeline.Consumer(Gateway);
        await sender.More(20);

        pipeline.Broker.GoAway();
        await pipeline.Opens("source", Gateway);
        pipeline.Broker.ComeBack();
        await sender.More(20);

        await sender.AllAreStored(pipeline.Formation.Node(Gateway).Http);
    }
}

public sealed class OneMachine : Pipeline
{
    public override async ValueTask InitializeAsync() => await Start([]);
}

public sealed class SeveralMachines(PostgresServer postgres) : Pipeline
{
    public MockBroker Broker { get; } = new();

    public override async ValueTask InitializeAsync()
    {
        Broker.Create("log-events");
        await Start([
            "failover.logs.source=kafka",
            $"failover.logs.kafka.brokers=\"{Broker.Address}\"",
            "failover.logs.kafka.client=[\"message.timeout.ms=500\"]",
            .. PostgresServer.IsInstalled
                ?
                [
                    "failover.logs.store=postgresql",
                    $"failover.logs.postgresql.connection=\"{await postgres.NewDatabase()}\"",
                ]
                : Array.Empty<string>(),
        ]);
    }

    public override async Task<IAsyncDisposable> StoreAway()
    {
        if (!PostgresServer.IsInstalled)
            return await base.StoreAway();
        await postgres.Crash();
        return new Finally(postgres.Go);
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        Broker.Dispose();
    }
}
