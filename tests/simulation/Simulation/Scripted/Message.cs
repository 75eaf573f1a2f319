using Failover.Core.Voting;
using Failover.Simulation.Nodes;

namespace Failover.Simulation.Scripted;

/// <summary>An input that is about to reach a voter or a replica: a network message, or a local event such as a finished sync.</summary>
/// <param name="From">The receiver itself if the event is local.</param>
/// <param name="Body">A <see cref="RegisterMessage"/>, <see cref="ReplicaMessage"/>, <see cref="Heartbeat"/> or <see cref="LeaseResponses"/>, or the local input.</param>
internal sealed record Message(Machine From, Machine To, object Body)
{
    public bool IsRemote => From != To;

    public static Message Of(World world, Machine to, object input) =>
        input switch
        {
            VoterInput.Received received => new(world.MachineOf(received.From), to, received.Message),
            VoterInput.HeartbeatReceived beat => new(world.MachineOf(beat.Heartbeat.Report.Node), to, beat.Heartbeat),
            VoterInput.LeaseResponsesReceived votes => new(world.MachineOf(votes.Responses.Voter), to, votes.Responses),
            ReplicaInput.Received received => new(world.MachineOf(received.From), to, received.Message),
            _ => new(to, to, input),
        };
}
