namespace Failover.Core.Application;

/// <summary>How a node's latest term as the application's primary stands.</summary>
internal enum TermState
{
    /// <summary>It has had none, or its server has followed another primary since.</summary>
    None,
    Promoting,

    /// <summary>Its server accepts writes, and waits only for standbys that follow it.</summary>
    Serving,

    /// <summary>Its server may lack acknowledged writes, and was not promoted.</summary>
    Refused,
    Failed,

    /// <summary>Its server was serving until it was demoted.</summary>
    HandedOver,

    /// <summary>Its server was serving in this term, and has failed since.</summary>
    Lost,
}

/// <summary>A node's evidence about the operator's application. Heartbeats carry it, so it may be stale.</summary>
/// <param name="Set">The latest that the node has read or written; null before the first read.</param>
/// <param name="Term">The epoch that <paramref name="State"/> refers to.</param>
internal sealed record ApplicationReport(HandlerReport Server, EligibleSet? Set, Epoch Term, TermState State)
{
    /// <summary>
    /// How long a serving primary's node may be silent before it is replaced. A failover of an application takes seconds and breaks its
    /// clients' connections, so a pause of the node alone is cheaper to wait out.
    /// </summary>
    public static readonly TimeSpan ToleratedPause = TimeSpan.FromSeconds(1);

    public bool Serves => State == TermState.Serving && Server.Role == ServerRole.Primary;
}
