namespace Failover.Core.Application;

/// <summary>The action that a handler must take. A handler that prints no report ignores it, and acts on its role.</summary>
internal enum HandlerAction
{
    /// <summary>Change nothing.</summary>
    Observe,

    /// <summary>Set the synchronous standbys, and then start and promote the server.</summary>
    Promote,

    /// <summary>Set the synchronous standbys, if the server runs as a primary.</summary>
    Sync,

    /// <summary>Make the server refuse writes.</summary>
    Demote,

    /// <summary>Demote the server, and make it replicate from the primary.</summary>
    Follow,

    /// <summary>Follow, from a new copy of the primary's data.</summary>
    Reinit,
}

/// <summary>The next thing that the host of an <see cref="ApplicationReplication"/> must do.</summary>
internal closed record ApplicationStep
{
    /// <summary>Read the <see cref="EligibleSet"/> linearizably.</summary>
    public sealed record Read : ApplicationStep;

    /// <summary>Store the set, if the key still has the set's version.</summary>
    public sealed record Write(EligibleSet Set) : ApplicationStep;

    /// <summary>Run the handler for this role.</summary>
    /// <param name="Sync">The standbys that a primary's writes must wait for.</param>
    public sealed record Call(ApplicationRole Role, HandlerAction Action, ImmutableArray<NodeId> Sync)
        : ApplicationStep;

    /// <param name="Failure">Null if the run has succeeded.</param>
    public sealed record End(string? Failure) : ApplicationStep;
}

/// <param name="Failure">Null if the step has succeeded. A write that failed may still take effect.</param>
internal sealed record StepResult(string? Failure)
{
    /// <summary>The set that was read or written, with its version.</summary>
    public EligibleSet? Set { get; init; }

    /// <summary>The report that the handler printed, even if it failed.</summary>
    public HandlerReport? Report { get; init; }
}

/// <summary>The node's state at the start of a run.</summary>
internal sealed record RunConditions
{
    public bool IsPaused { get; init; }

    /// <summary>A primary may not continue without its node's lease: the node is stopping, or another site may take over.</summary>
    public bool NeedsLease { get; init; }

    /// <summary>The primary's node is alive, and its application serves or does not report.</summary>
    public bool PrimaryServes { get; init; }

    /// <summary>An operator has asked for a new copy since the last run.</summary>
    public bool WantsCopy { get; init; }
}
