namespace Failover.Linearizability;

public enum OperationKind
{
    Read,
    Write,

    /// <summary>Writes if the key holds <see cref="Operation.Expected"/> (null: if it is absent).</summary>
    CompareAndSet,
    Delete,

    /// <summary>Deletes if the key holds <see cref="Operation.Expected"/>.</summary>
    CompareAndDelete,

    /// <summary>Performs all of <see cref="Operation.Accesses"/> at one instant.</summary>
    Transaction,
}

/// <summary>One operation of a client, and its reply. Written values are unique within a history.</summary>
/// <param name="InvokedAt">When it was asked for, on any clock that all clients share.</param>
/// <param name="ReturnedAt">When it was answered; null if it never was: it may have happened at any time since, or not at all.</param>
public sealed record Operation(long Id, OperationKind Kind, string Key, long InvokedAt, long? ReturnedAt)
{
    /// <summary>The value that it would write.</summary>
    public string? Value { get; init; }

    /// <summary>The value that a conditional one asks to find; null: none.</summary>
    public string? Expected { get; init; }

    /// <summary>The value that a read found; null: none.</summary>
    public string? Found { get; init; }

    /// <summary>Whether a conditional operation, or a delete, took effect.</summary>
    public bool Succeeded { get; init; } = true;

    /// <summary>The reads and writes of a transaction, in order.</summary>
    public ImmutableArray<Access> Accesses { get; init; } = [];

    /// <summary>Answered operations of one pipeline take effect in the order in which the history lists them.</summary>
    public long? Pipeline { get; init; }

    internal bool IsReadOnly => Accesses.All(a => a is Access.Found or Access.FoundOther);

    /// <summary>A multi-key command, a transaction or a script, with at least one access.</summary>
    public static Operation Atomic(long id, long invokedAt, long? returnedAt, ImmutableArray<Access> accesses) =>
        new(id, OperationKind.Transaction, accesses[0].Key, invokedAt, returnedAt) { Accesses = accesses };
}
