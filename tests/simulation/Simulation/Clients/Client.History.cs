using Failover.Core.Store;
using Failover.Linearizability;
using Failover.Simulation.Checks;
using Failover.Simulation.Execution;
using static Failover.Linearizability.Access;

namespace Failover.Simulation.Clients;

/// <summary>Translates commands and their replies for the history checker.</summary>
internal sealed partial class Client
{
    private readonly List<(Request Request, CommandResult? Result, TimeSpan At)> _ended = [];

    /// <summary>
    /// Call it when the log is final. A command gets its result from there, or never happened, if it has no reply or if the
    /// reply may have been lost with the data.
    /// </summary>
    public void WriteHistory()
    {
        foreach (var (request, result, at) in _ended)
        {
            var ledger = world.Ledgers[request.Partition.Value];
            var isExempt = result is not null && HistoryCheck.IsExempt(world, ledger, request.AskedAt, at);
            var outcome = result is null || isExempt ? ledger.Answers.OutcomeOf(request.Command!) : (result, at);
            if (outcome is not var (known, returnedAt))
                continue;

            var id = world.Workload.NextOperation();
            Write Set(string key, string? value, TimeSpan ttl) =>
                Expiring(new Write(key, value), ttl, request, returnedAt);
            // A lost version is used again, so a condition on it says nothing about the value.
            var sawLostVersion = request.Saw is { } saw && ledger.Losses.IsLost(saw.Version);
            var units = request.Command is Command.Execute pipeline
                ? Script
                    .Of(pipeline)
                    .Zip(Script.Replies(known), (script, reply) => AccessesOf(script, reply.Split(' '), Set))
                : [AccessesOf(request, known, Set).RemoveAll(access => sawLostVersion && access is not Write)];
            foreach (var accesses in units.Where(unit => !unit.IsEmpty))
                world.Workload.History.Add(
                    Operation.Atomic(id, request.AskedAt.Ticks, returnedAt.Ticks, accesses) with
                    {
                        Pipeline = id,
                    }
                );
        }
    }

    /// <param name="result">Null if there was no reply.</param>
    private void Record(Request request, CommandResult? result)
    {
        _ended.Add((request, result, world.Now));
        switch (request.Command, result)
        {
            case (Command.Put put, CommandResult.Stored stored):
                _saw[request.Key] = new StoredValue(put.Value, stored.Version);
                break;
            case (Command.Transaction { Changes: [{ Value: { } value }, _] }, CommandResult.Updated updated):
                _saw[request.Key] = new StoredValue(value, updated.Version);
                break;
            case (Command.Delete, not null):
                _saw.Remove(request.Key);
                break;
        }
    }

    /// <summary>The ledger bounds how late a key may expire across a change of primary.</summary>
    private Write Expiring(Write write, TimeSpan ttl, Request request, TimeSpan returnedAt)
    {
        if (ttl == TimeSpan.Zero)
            return write;

        var (ledger, skew) = (world.Ledgers[request.Partition.Value], world.Scenario.ClockSkew);
        var from = request.AskedAt + (ttl * (1 - skew));
        return request.AskedAt >= ledger.Time.SteadySince
            ? write with
            {
                ExpiresFrom = from.Ticks,
                ExpiresBy = (returnedAt + (ttl * (1 + skew)) + TimeSpan.FromMilliseconds(2)).Ticks,
            }
            : write with
            {
                ExpiresFrom = world.Clocks.WrongClockVotedAlone ? 0 : (from - ledger.Time.Drift).Ticks,
            };
    }

    private static ImmutableArray<Access> AccessesOf(
        Request request,
        CommandResult result,
        Func<string, string?, TimeSpan, Write> set
    )
    {
        var (key, saw) = (request.Key, request.Saw?.Json.ToString());
        return (request.Command, result) switch
        {
            (_, CommandResult.VersionMismatch) => [new FoundOther(key, saw)],
            (_, CommandResult.NotFound) => [new Found(key, null)],
            (Command.Put { IfVersion: null } put, _) => [set(key, $"{put.Value}", put.Ttl)],
            (Command.Put put, _) => [new Found(key, saw), set(key, $"{put.Value}", put.Ttl)],
            (Command.Delete { IfVersion: null }, _) => [new FoundOther(key, null), new Write(key, null)],
            (Command.Delete, _) => [new Found(key, saw), new Write(key, null)],
            (Command.Update update, _) => [.. update.Entries.Select(e => new Write($"{e.Key}", $"{e.Value}"))],
            (Command.Transaction transaction, _) =>
            [
                new Found(key, saw),
                .. transaction.Changes.Select(c => set($"{c.Key}", c.Value?.ToString(), c.Ttl)),
            ],
            _ => [],
        };
    }

    private static ImmutableArray<Access> AccessesOf(
        Script script,
        string[] reply,
        Func<string, string?, TimeSpan, Write> set
    )
    {
        return script.Fails
            ? []
            :
            [
                .. script
                    .Statements.Zip(reply[1..], (s, word) => Of(s, word == Script.Nil ? null : word))
                    .SelectMany(a => a)
                    .Where(a => a.Key[0] == 'p'),
            ];

        Access[] Of(string[] statement, string? word) =>
            statement switch
            {
                ["lock", var key, var value, var ttl] when word is null =>
                [
                    new Found(key, null),
                    set(key, value, Script.Ttl(ttl)),
                ],
                ["get" or "lock", var key, ..] => [new Found(key, word)],
                ["set", var key, var value, var ttl] => [set(key, value, Script.Ttl(ttl))],
                ["random", var key] => [new Write(key, reply[0])],
                ["del", var key] => [new Write(key, null)],
                ["incr", var key] => [new Increment(key), new Found(key, word)],
                ["hget", var key, var field] => [new Found(key + field, word)],
                ["hset", var key, var field, var value] => [new Write(key + field, value)],
                _ => [],
            };
    }
}
