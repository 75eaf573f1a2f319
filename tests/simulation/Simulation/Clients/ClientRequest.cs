using Failover.Core.Routing;
using Failover.Core.Store;
using Failover.Simulation.Execution;

namespace Failover.Simulation.Clients;

/// <summary>A client's request, which the node that received it forwards to the primary.</summary>
/// <param name="command">Null: the key is read.</param>
internal sealed class ClientRequest(
    PartitionId partition,
    Command? command,
    string key,
    TimeSpan timeout,
    Action<RoutingResult> answered
) : PendingRequest(command is null or { IsRead: true } ? RequestKind.Read : RequestKind.Write, partition, timeout)
{
    public Command? Command => command;

    public Action<RoutingResult> Answered => answered;

    /// <summary>The node has seen the client's connection close.</summary>
    public bool IsDisconnected { get; set; }

    internal override bool NeedsClient =>
        command is Command.Execute request && Script.Of(request) is [{ Consumes: true }];

    internal override bool HasClientLeft() => IsDisconnected;

    /// <summary>The message as it is sent now. Later attempts do not change it.</summary>
    public Func<RequestToken, ReplicaInput> NextAttempt()
    {
        if (command is null)
            return token => new ReplicaInput.Read(token, key);
        var write = new ReplicaInput.Write(default, command, Stamp)
        {
            Deadline = AttemptDeadline,
            IsAbandoned = IsAbandoned,
        };
        return token => write with { Token = token };
    }
}
