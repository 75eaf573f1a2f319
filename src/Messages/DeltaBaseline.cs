using Failover.Core.Membership;
using Failover.Core.Consensus;
using Failover.Core.Voting;

namespace Failover.Messages;

/// <summary>
/// The last heartbeat and the last lease answers in one direction of a probe connection. The next frame carries only what differs,
/// so an idle partition adds nothing to it. Sender and receiver each keep one.
/// </summary>
/// <remarks>A frame names its base, so a dropped or replayed frame ends the connection instead of changing a later frame's meaning.</remarks>
internal sealed class DeltaBaseline
{
    public Heartbeat? Heartbeat { get; private set; }

    public LeaseResponses? Votes { get; private set; }

    /// <summary>Call it for each frame that was sent or received.</summary>
    public void Advance(object frame)
    {
        if (frame is Heartbeat heartbeat)
            Heartbeat = heartbeat;
        else if (frame is LeaseResponses { Answers.Count: > 0 } responses)
            Votes = responses;
    }

    /// <returns>Null if the two lists are of different partitions.</returns>
    public static ImmutableArray<ReplicaReport>? Changes(
        ImmutableArray<ReplicaReport> before,
        ImmutableArray<ReplicaReport> after
    )
    {
        if (before == after)
            return [];
        if (before.Length != after.Length)
            return null;
        var changed = ImmutableArray.CreateBuilder<ReplicaReport>();
        for (var i = 0; i < after.Length; i++)
        {
            if (before[i] == after[i])
                continue;
            if (before[i].Partition != after[i].Partition)
                return null;
            changed.Add(after[i]);
        }

        return changed.ToImmutable();
    }

    /// <summary>The report of a heartbeat that carries none.</summary>
    /// <exception cref="InvalidDataException">That was not the last heartbeat.</exception>
    public NodeReport Repeat(Incarnation sender, Instant baseSentAt) =>
        Heartbeat?.SentAt == baseSentAt && Heartbeat.Report.Incarnation == sender
            ? Heartbeat.Report
            : throw new InvalidDataException("the heartbeat repeats an earlier one that was not received");

    /// <param name="report">It lists only the replicas that have changed, and the settings and memory shares only if they have.</param>
    /// <exception cref="InvalidDataException">It does not follow the last heartbeat.</exception>
    public NodeReport Complete(NodeReport report, Instant baseSentAt)
    {
        if (
            Heartbeat is not { Report: var known }
            || (known.Node, known.Incarnation, Heartbeat.SentAt) != (report.Node, report.Incarnation, baseSentAt)
        )
            throw new InvalidDataException("the heartbeat refers to an earlier one that was not received");
        if (report.Figures is { Memory: null } figures && known.Figures?.Memory is { } shares)
            report = report with { Figures = figures with { Memory = shares } };
        if (report.Settings.IsEmpty && !known.Settings.IsEmpty)
            report = report with { Settings = known.Settings };
        if (report.Replicas.IsEmpty)
            return report with { Replicas = known.Replicas };

        var all = known.Replicas.ToBuilder();
        var at = 0;
        foreach (var changed in report.Replicas)
        {
            while (at < all.Count && all[at].Partition != changed.Partition)
                at++;
            if (at == all.Count)
                throw new InvalidDataException($"the heartbeat changes the unknown partition {changed.Partition}");
            all[at] = changed;
        }

        return report with
        {
            Replicas = all.DrainToImmutable(),
        };
    }

    /// <exception cref="InvalidDataException">These were not the last answers.</exception>
    public IReadOnlyList<LeaseAnswer> AnswersOf(ProcessId voter, Instant baseSentAt) =>
        Votes is { } known && ProcessId.Of(known.Voter, known.Run) == voter && known.SentAt == baseSentAt
            ? known.Answers
            : throw new InvalidDataException("the votes refer to earlier ones that were not received");
}
