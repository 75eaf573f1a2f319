namespace Failover.Node.Routing;

/// <summary>Either a value or the reason why there is none.</summary>
internal readonly record struct ServiceResult<T>(T? Value, RequestError? Refusal)
{
    public static implicit operator ServiceResult<T>(T value) => new(value, null);

    public static implicit operator ServiceResult<T>(RequestError refusal) => new(default, refusal);
}

/// <summary>Why a request was refused.</summary>
/// <param name="Reason">A stable, machine-readable code.</param>
/// <param name="Detail">One human-readable sentence.</param>
internal sealed record RequestError(RefusalReason Reason, string Detail)
{
    /// <summary>The active site, if only that site can serve the request.</summary>
    public string? Site { get; init; }
}

internal enum RefusalReason
{
    /// <summary>No primary could answer within the time given: 503.</summary>
    NoPrimary,

    /// <summary>Fewer in-sync replicas than <c>min-in-sync</c>: 503.</summary>
    NotEnoughReplicas,

    /// <summary>Too many requests are queued: 503.</summary>
    Overloaded,

    /// <summary>The other site is the active one: 503.</summary>
    StandbySite,

    /// <summary>The store is full, and the write would grow it: 507.</summary>
    Full,

    /// <summary>The named node is not part of the formation: 404.</summary>
    UnknownNode,

    /// <summary>The named node or replica is unreachable: 503.</summary>
    Unreachable,

    /// <summary>The session's reply is no longer stored: 409.</summary>
    SessionExpired,

    /// <summary>The client has used the request's number for another write: 409.</summary>
    RequestReused,

    /// <summary>The operation does not fit the formation's state: 409.</summary>
    Conflict,
}

internal sealed record WriteDone(CommandResult Result, Epoch Epoch);

internal sealed record OperationDone(long Version, Epoch Epoch, NodeId? Primary, string Message);
