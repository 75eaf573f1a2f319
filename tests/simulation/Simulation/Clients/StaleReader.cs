using Failover.Simulation.Execution;
using Failover.Simulation.Nodes;

namespace Failover.Simulation.Clients;

/// <summary>Reads from every primary that does not know yet that it was deposed. The ledger reports any answer.</summary>
/// <remarks>Ordinary clients rarely do: they are waiting for a write there, or have moved on to the new primary.</remarks>
internal sealed class StaleReader(World world)
{
    private static readonly TimeSpan _every = TimeSpan.FromMilliseconds(20);

    public void Poll()
    {
        if (world.Now < world.Scenario.FaultsFor)
            world.After(_every, Poll);
        foreach (var machine in world.Machines)
        {
            foreach (var ledger in world.Ledgers)
            {
                if (
                    !machine.Paused
                    && machine.Process?.ReplicaOf(ledger.Partition) is { Replica.Role: ReplicaRole.Primary } driver
                    && driver.Replica.Epoch < ledger.NewestView?.Epoch
                )
                    Read(driver);
            }
        }
    }

    private static void Read(ReplicaHost driver)
    {
        // The driver tries the fast read path for every other request, so one of the two scripts takes it.
        for (var i = 0; i < 2; i++)
            driver.Ask(
                token => new ReplicaInput.Write(token, Script.Pipeline(new Script("get unused")), null),
                _ => { }
            );
        driver.Ask(token => new ReplicaInput.Read(token, "unused"), _ => { });
    }
}
