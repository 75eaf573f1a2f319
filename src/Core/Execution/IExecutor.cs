using Failover.Core.Store;

namespace Failover.Core.Execution;

internal enum UnitOutcome
{
    Done,

    /// <summary>Done, and the rest of the payload must not run.</summary>
    Last,

    /// <summary>It would block the event loop. Nothing was changed, and no reply was written.</summary>
    TooSlow,
}

/// <summary>Interprets <see cref="Command.Execute"/>: a sequence of atomic units, each a command, a transaction or a script.</summary>
/// <remarks>It runs only at the primary, so it need not be deterministic. One thread at a time uses an instance.</remarks>
internal interface IExecutor
{
    /// <summary>The time slice is used up: the batch ends, so that the event loop can do other work.</summary>
    bool IsTurnOver { get; }

    void BeginTurn();

    /// <summary>Executes the next unit, and appends a self-delimiting reply. A unit that <see cref="Keyspace.Overflows"/> must be rolled back.</summary>
    UnitOutcome Execute(ref PackedReader payload, bool isReadOnly, Keyspace keys, PackedBuffer replies);
}
