using Failover.Linearizability;
using Failover.Simulation.Checks;

namespace Failover.Simulation.Clients;

/// <summary>The clients of a run, and what they have observed.</summary>
internal sealed class Workload(World world, SeededRandom seeds)
{
    private readonly List<Client> _clients = [];
    private long _operations;

    public IReadOnlyList<Client> Clients => _clients;

    /// <summary>What clients asked for and were told.</summary>
    public List<Operation> History { get; } = [];

    public int Names => Clients.Sum(c => c.Names) + (world.Scenario.Workers * 1_000);

    /// <summary>The writes whose router has reported a timeout.</summary>
    public HashSet<(Core.Store.Bytes Client, long Request)> TimedOut { get; } = [];

    public RefusalCheck Refusals => field ??= new(world);

    public int AcknowledgedWrites => Clients.Sum(c => c.Acknowledged);

    public void Start()
    {
        for (var i = 0; i < world.Scenario.Clients; i++)
            _clients.Add(new Client(world, i, seeds.Fork()));
        _clients.ForEach(client => client.Start());
        for (var i = 0; i < world.Scenario.Workers; i++)
            new QueueWorker(world, seeds.Fork()).Next();
    }

    public void Stop() => _clients.ForEach(client => client.Stop());

    public long NextOperation() => ++_operations;
}
