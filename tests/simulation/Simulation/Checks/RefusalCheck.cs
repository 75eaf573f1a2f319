using Failover.Core.Store;

namespace Failover.Simulation.Checks;

/// <summary>Checks that no attempt of a write commits, before or after a router has reported the write as refused.</summary>
internal sealed class RefusalCheck(World world)
{
    private readonly List<(PartitionId Partition, Command Command)> _refused = [];

    /// <remarks>A router counts its attempts and their replies, which relies on TCP not duplicating either.</remarks>
    public void Add(PartitionId partition, Command command)
    {
        if (world.Scenario.Duplication == 0)
            _refused.Add((partition, command));
    }

    public void Run()
    {
        foreach (var (partition, command) in _refused)
        {
            if (world.Ledgers[partition.Value].Answers.OutcomeOf(command) is { } outcome)
                throw new Violation("a refused write has no effect", $"{command} was committed at {outcome.At}");
        }
    }
}
