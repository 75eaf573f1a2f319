namespace Failover.Linearizability;

/// <summary>The checker has neither found an order nor ruled all out.</summary>
public sealed class UndecidedException(string message) : Exception(message);

/// <summary>A depth-first search for a valid order. It does not recurse: a real history may have 100,000 operations.</summary>
/// <param name="operations">Transactions, sorted by invocation.</param>
internal sealed class Search(Operation[] operations, int maxStates)
{
    /// <summary>Many unanswered operations make the search exponential. It gives up before it runs out of memory.</summary>
    private readonly long _maxStates = maxStates + (50L * operations.Length);

    private readonly int[] _predecessors = Predecessors(operations);
    private readonly int[] _unansweredFrom = UnansweredFrom(operations);
    private readonly HashSet<(Done, MapState)> _seen = [];
    private readonly bool[] _done = new bool[operations.Length];
    private readonly Stack<(int Operation, MapState Before)> _order = new();

    /// <summary>The unanswered operations that have taken effect.</summary>
    private readonly SortedSet<int> _unanswered = [];

    /// <summary>The first answered operation that has not taken effect.</summary>
    private int _first;

    public bool Succeeds()
    {
        _first = NextOpen(0);
        var state = new MapState([.. operations.SelectMany(o => o.Accesses).Select(a => a.Key).Distinct()]);
        var next = 0;
        while (_first < operations.Length)
        {
            if (_seen.Count > _maxStates)
                throw new UndecidedException($"no verdict on {operations.Length} operations after {_maxStates} states");
            if (TakeNext(next, state) is { } after)
            {
                (state, next) = (after, 0);
                continue;
            }

            if (!_order.TryPop(out var last))
                return false;

            // Postponing a read that changed nothing cannot help.
            Undo(last.Operation);
            next =
                operations[last.Operation].IsReadOnly && state.Equals(last.Before)
                    ? operations.Length
                    : last.Operation + 1;
            state = last.Before;
        }

        return true;
    }

    /// <summary>Appends the first possible operation from index <paramref name="from"/> on to the order.</summary>
    private MapState? TakeNext(int from, MapState state)
    {
        var horizon = FirstReturn();
        for (var i = Candidate(from); i < operations.Length && operations[i].InvokedAt <= horizon; i = Candidate(i + 1))
        {
            if (_done[i] || (_predecessors[i] is >= 0 and var earlier && !_done[earlier]))
                continue;

            // An unanswered operation that changes nothing explains nothing.
            if (
                state.After(operations[i], horizon) is not { } after
                || (operations[i].ReturnedAt is null && after.Equals(state))
            )
                continue;

            Do(i);
            if (_seen.Add((DoneSoFar(), after)))
            {
                _order.Push((i, state));
                return after;
            }

            Undo(i);
        }

        return null;
    }

    /// <summary>Only unanswered operations can be open before the first open answered one.</summary>
    private int Candidate(int from) => from >= _first ? from : Math.Min(_first, _unansweredFrom[from]);

    /// <summary>The earliest reply to an open operation. The next operation must take effect by then.</summary>
    private long FirstReturn()
    {
        var first = long.MaxValue;
        for (var i = _first; i < operations.Length && operations[i].InvokedAt <= first; i++)
        {
            if (!_done[i] && operations[i].ReturnedAt is { } at && at < first)
                first = at;
        }

        return first;
    }

    private void Do(int operation)
    {
        _done[operation] = true;
        if (operations[operation].ReturnedAt is null)
            _unanswered.Add(operation);
        else if (operation == _first)
            _first = NextOpen(operation);
    }

    private void Undo(int operation)
    {
        _done[operation] = false;
        if (operations[operation].ReturnedAt is null)
            _unanswered.Remove(operation);
        else if (operation < _first)
            _first = operation;
    }

    private int NextOpen(int from)
    {
        while (from < operations.Length && (_done[from] || operations[from].ReturnedAt is null))
            from++;
        return from;
    }

    private Done DoneSoFar()
    {
        List<int> outOfTurn = [.. _unanswered];
        var horizon = FirstReturn();
        for (var i = _first; i < operations.Length && operations[i].InvokedAt <= horizon; i++)
        {
            if (_done[i] && operations[i].ReturnedAt is not null)
                outOfTurn.Add(i);
        }

        return new Done(_first, [.. outOfTurn]);
    }

    /// <summary>
    /// For each operation, the one that must take effect first, or -1. Answered operations keep the order of their pipeline.
    /// Identical unanswered ones are used earliest first; otherwise every subset of them would be tried.
    /// </summary>
    private static int[] Predecessors(Operation[] operations)
    {
        Dictionary<object, int> last = [];
        var predecessors = new int[operations.Length];
        foreach (var (i, operation) in operations.Index())
        {
            object? chain = operation.ReturnedAt is null ? string.Concat(operation.Accesses) : operation.Pipeline;
            predecessors[i] = chain is null ? -1 : last.GetValueOrDefault(chain, -1);
            if (chain is not null)
                last[chain] = i;
        }

        return predecessors;
    }

    /// <summary>For each index, the first unanswered operation from there on.</summary>
    private static int[] UnansweredFrom(Operation[] operations)
    {
        var from = new int[operations.Length];
        var next = operations.Length;
        for (var i = operations.Length - 1; i >= 0; i--)
            from[i] = next = operations[i].ReturnedAt is null ? i : next;
        return from;
    }

    /// <summary>A set of operations: all answered ones before <paramref name="First"/>, and a few others.</summary>
    private readonly record struct Done(int First, int[] OutOfTurn)
    {
        public bool Equals(Done other) => First == other.First && OutOfTurn.AsSpan().SequenceEqual(other.OutOfTurn);

        public override int GetHashCode() => OutOfTurn.Aggregate(First, HashCode.Combine);
    }
}
