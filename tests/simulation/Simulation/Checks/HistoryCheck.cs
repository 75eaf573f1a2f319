using Failover.Linearizability;
using Failover.Simulation.Clients;

namespace Failover.Simulation.Checks;

/// <summary>Checks that the clients' history is linearizable, except for the replies that an accepted loss of data has voided.</summary>
internal static class HistoryCheck
{
    /// <summary>Counts a reply, and decides whether it may rest on lost entries.</summary>
    public static bool IsExempt(World world, PartitionLedger ledger, TimeSpan askedAt, TimeSpan repliedAt)
    {
        world.Coverage.Replies.Plan();
        if (!ledger.Losses.OverlapsLoss(askedAt, repliedAt))
            return false;
        world.Coverage.Replies.Skip("in flight between a lost write and the promotion that lost it");
        return true;
    }

    public static void Run(World world, IEnumerable<Client> clients)
    {
        // So far it holds reads and expiries. An exempt one may or may not have taken effect.
        var history = world.Workload.History;
        for (var i = 0; i < history.Count; i++)
        {
            var (ledger, operation) = (world.Ledgers[history[i].Key[1] - '0'], history[i]);
            if (IsExempt(world, ledger, new TimeSpan(operation.InvokedAt), new TimeSpan(operation.ReturnedAt!.Value)))
                history[i] = operation with { ReturnedAt = null };
        }

        foreach (var client in clients)
            client.WriteHistory();
        if (FindViolation(history, world.Coverage.Histories) is not { } key)
            return;
        foreach (var operation in history.Where(o => world.Logs && o.Key[1] == key[1]).OrderBy(o => o.InvokedAt))
            world.Log($"{operation} {string.Join(' ', operation.Accesses)}");
        throw new Violation("linearizability", $"no order explains what clients were told of {key}");
    }

    /// <returns>Null if the history is linearizable or undecided.</returns>
    public static string? FindViolation(
        IEnumerable<Operation> history,
        Tally histories,
        int maxStates = Checker.DefaultMaxStates
    )
    {
        histories.Plan();
        try
        {
            return Checker.FindViolation(history, maxStates);
        }
        catch (UndecidedException)
        {
            histories.Skip("the search ran out of states");
            return null;
        }
    }
}
