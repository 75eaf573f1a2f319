namespace Failover.Linearizability;

/// <summary>
/// Decides whether some order of the operations explains every reply, such that each takes effect between its invocation
/// and its reply (Wing and Gong 1993, with Lowe's memoisation of 2017).
/// </summary>
/// <remarks>Keys that share an operation are checked together, and each such group on its own. Thread-safe.</remarks>
public static class Checker
{
    public const int DefaultMaxStates = 1_000_000;

    /// <param name="maxStates">Roughly how many states it visits in one group before it throws <see cref="UndecidedException"/>.</param>
    /// <returns>A key of a group whose operations no order explains; null if the history is linearizable.</returns>
    public static string? FindViolation(IEnumerable<Operation> history, int maxStates = DefaultMaxStates)
    {
        Operation[] operations = [.. history];
        Dictionary<string, string> parents = [];
        foreach (var operation in operations)
        {
            foreach (var access in operation.Accesses)
            {
                if (Root(access.Key) != Root(operation.Key))
                    parents[Root(access.Key)] = Root(operation.Key);
            }
        }

        return operations
            .GroupBy(o => Root(o.Key))
            .FirstOrDefault(group => !IsLinearizable([.. group], maxStates))
            ?.Key;

        string Root(string key) => parents.TryGetValue(key, out var parent) ? parents[key] = Root(parent) : key;
    }

    /// <summary>Checks the operations as one group, starting from an empty map.</summary>
    public static bool IsLinearizable(IReadOnlyList<Operation> operations, int maxStates = DefaultMaxStates)
    {
        var transactions = operations
            .Select(o => o with { Kind = OperationKind.Transaction, Accesses = AccessesOf(o) })
            .Where(o => o.ReturnedAt is not null || !o.IsReadOnly)
            .OrderBy(o => o.InvokedAt);
        return new Search(MergeUnobservedValues([.. transactions]), maxStates).Succeeds();
    }

    private static ImmutableArray<Access> AccessesOf(Operation operation)
    {
        var (key, expected, isAnswered) = (operation.Key, operation.Expected, operation.ReturnedAt is not null);
        var failed = isAnswered && !operation.Succeeded;
        return operation.Kind switch
        {
            OperationKind.Read => [new Access.Found(key, operation.Found)],
            OperationKind.Write => [new Access.Write(key, operation.Value)],
            OperationKind.Delete when failed => [new Access.Found(key, null)],
            OperationKind.Delete when isAnswered => [new Access.FoundOther(key, null), new Access.Write(key, null)],
            OperationKind.Delete => [new Access.Write(key, null)],
            OperationKind.CompareAndDelete when failed && expected is null => [],
            OperationKind.CompareAndDelete or OperationKind.CompareAndSet when failed =>
            [
                new Access.FoundOther(key, expected),
            ],
            OperationKind.CompareAndDelete =>
            [
                new Access.Found(key, expected),
                new Access.FoundOther(key, null),
                new Access.Write(key, null),
            ],
            OperationKind.CompareAndSet => [new Access.Found(key, expected), new Access.Write(key, operation.Value)],
            _ => operation.Accesses,
        };
    }

    /// <summary>Values that no operation observes are interchangeable. Giving them one name shrinks the search.</summary>
    private static Operation[] MergeUnobservedValues(Operation[] operations)
    {
        var accesses = operations.SelectMany(o => o.Accesses).ToArray();
        var observed = accesses.Select(a => (a as Access.Found)?.Value ?? (a as Access.FoundOther)?.Value).ToHashSet();
        var counters = accesses.OfType<Access.Increment>().Select(a => a.Key).ToHashSet();
        return Array.ConvertAll(operations, o => o with { Accesses = [.. o.Accesses.Select(Merge)] });

        Access Merge(Access access) =>
            access is Access.Write { Value: { } value } write
            && !observed.Contains(value)
            && !counters.Contains(write.Key)
                ? write with
                {
                    Value = "\0unobserved",
                }
                : access;
    }
}
