using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Replication;
using Failover.Core.Voting;
using static Failover.Node.Status.HealthMessages;

namespace Failover.Node.Status;

/// <summary>Diagnoses each partition from what one node knows at one instant.</summary>
/// <param name="State">Null until the node has read it from a majority.</param>
/// <param name="VoterConfiguration">The state's, or else the configured voters.</param>
/// <param name="PeerStatuses">Every node, this one included.</param>
internal sealed record PartitionDiagnostics(
    NodeId Self,
    FormationState? State,
    VoterConfiguration VoterConfiguration,
    IReadOnlyDictionary<NodeId, PeerStatus> PeerStatuses
)
{
    /// <summary>False while this site, one of two, may not acknowledge writes.</summary>
    public bool HoldsSiteLease { get; init; } = true;

    /// <summary>This node's <c>failover.monitor.recovery-wait</c>.</summary>
    public TimeSpan RecoveryTimeout { get; init; }

    /// <returns>The root cause if there are several; null if no report shows a fault.</returns>
    public Diagnosis? Diagnose(PartitionId partition)
    {
        var view = State?.ViewOf(partition);
        if (!VoterConfiguration.IsMajority(Votes))
            return IsBootstrapping ? null : WithoutMajority(partition, view);
        if (view is null)
            return null;
        var primary = ReportOf(view.Primary.Node, partition);
        return WhyDown(view, primary) is { } down ? WithoutPrimary(partition, view, down)
            : view.Follows ? null
            : OfSite() ?? OfPrimary(view, primary!);
    }

    /// <summary>For a read that gets no reply although <see cref="Diagnose"/> finds no fault.</summary>
    public Diagnosis NoReply(NodeId primary) =>
        primary == Self
            ? new(
                OutageCause.NoReply,
                $"the primary {primary} is not responding to reads",
                "check its CPU load and its log"
            )
            : new(
                OutageCause.NoReply,
                $"the primary {primary} sends heartbeats but is not responding to reads from {Self}",
                $"check the connection between their data ports, and the CPU load of {primary}"
            );

    /// <summary>The voters of a new formation are all empty, and have lost nothing.</summary>
    private bool IsBootstrapping =>
        State is null && PeerStatuses.Values.All(status => status.Report?.Formation is null);

    private NodeReport? Live(NodeId node) =>
        PeerStatuses.GetValueOrDefault(node) is { Verdict: Verdict.Alive } status ? status.Report : null;

    private bool Votes(NodeId node) => Live(node) is { HasNoVotes: false };

    private ReplicaReport? ReportOf(NodeId node, PartitionId partition) => Live(node)?.Of(partition);

    private NodeId[] Unreachable(IEnumerable<NodeId> nodes) => [.. nodes.Where(node => Live(node) is null).Order()];

    /// <summary>The live nodes that have every acknowledged write.</summary>
    private NodeId[] Holders(PartitionId partition, View view) =>
        [.. view.InSync.Where(r => ReportOf(r.Node, partition)?.Replica == r).Select(r => r.Node)];

    private Diagnosis WithoutMajority(PartitionId partition, View? view)
    {
        var down = Unreachable(VoterConfiguration.All);
        NodeId[] empty = [.. VoterConfiguration.All.Where(node => Live(node) is { HasNoVotes: true }).Order()];
        var emptied = $"{List(empty)} started with an empty data directory and cannot vote";
        if (!VoterConfiguration.IsInEveryMajority(node => !empty.Contains(node)))
            return new(
                OutageCause.VotersLost,
                $"no majority, because {emptied}",
                "restore the original data directories, or follow \"Too many voters lost their disks\" in docs/operate/recovery.md"
            );

        string[] reasons =
        [
            .. down is [] ? [] : new[] { $"{Are(down)} unreachable" },
            .. empty is [] ? [] : new[] { emptied },
        ];
        return new(
            OutageCause.NoMajority,
            $"no majority, because {string.Join(", and ", reasons)}",
            down is [] ? "wait until the votes are recovered from the other voters" : WhomToStart(partition, view, down)
        );
    }

    /// <summary>A majority alone does not help unless an in-sync replica runs, too.</summary>
    private string WhomToStart(PartitionId partition, View? view, NodeId[] down)
    {
        // Without a view, any of them may be the only one in sync.
        if (view is null)
            return $"start {List(down)}";
        var missing = VoterConfiguration.Lists.Max(list => FormationState.MajorityOf(list.Length) - list.Count(Votes));
        var voters =
            missing >= down.Length ? List(down)
            : missing == 1 ? List(down, "or")
            : $"{missing} of {List(down)}";
        var holders = Unreachable(view.InSync.Select(r => r.Node));
        return Holders(partition, view) is not [] || holders is [] ? $"start {voters}"
            : missing == 1 && holders.All(down.Contains) ? Start(holders)
            : $"{Start(holders)}; a majority needs {voters}";
    }

    private static string Start(NodeId[] holders) =>
        $"start {List(holders)}, the only {(holders.Length == 1 ? "node" : "nodes")} with every acknowledged write";

    private string? WhyDown(View view, ReplicaReport? primary) =>
        primary switch
        {
            null => Live(view.Primary.Node) is null ? "is unreachable" : "is not running a replica",
            _ when primary.Replica != view.Primary => "has lost its data",
            { Role: ReplicaRole.Starting } => "has restarted",
            { Role: ReplicaRole.Candidate, Unavailability: UnavailabilityCause.Isolated }
                when primary.Epoch == view.Epoch => "has stepped down, because its data connections are broken",
            { Role: ReplicaRole.Candidate } when primary.Epoch == view.Epoch => "has restarted",
            { Role: ReplicaRole.Failed } => $"has failed{Fault(primary)}",
            _ when primary.Idle >= Live(view.Primary.Node)!.Timing?.HungAfter => $"hangs{Fault(primary)}",
            _ => null,
        };

    private static string Fault(ReplicaReport report) => report.Fault is { } fault ? $" ({fault})" : "";

    private Diagnosis WithoutPrimary(PartitionId partition, View view, string down)
    {
        if (LostData.Diagnose(view, node => ReportOf(node, partition)) is { } lost)
            return lost;
        var holders = Holders(partition, view);
        if (!State!.Paused && RecoveryWait.Awaited(view, node => ReportOf(node, partition)) is [_, ..] awaited)
            return new(
                OutageCause.RecoveryWait,
                $"recovery is waiting up to {RecoveryTimeout.TotalSeconds:0} s for {List(awaited)}, because {List(holders.Except(awaited))} restarted and may have lost writes",
                $"start {List(awaited)}, or accept that risk and skip the wait with `failover failover`"
            );
        var reason = $"the primary {view.Primary.Node} {down}";
        var (advice, isAutomatic) = HowToReplace(partition, view, holders);
        return isAutomatic
            ? Disks.Explain(new(OutageCause.NoPrimary, reason, advice), Disks.DelayingDecisions(VoterConfiguration))
            : new(OutageCause.NoPrimary, reason, advice);
    }

    private SlowDisks Disks => new(PeerStatuses);

    /// <summary>A commit waits for the in-sync replicas, and for the voters if one of those must be removed.</summary>
    private Diagnosis NotCommitting(OutageCause cause, string reason, View view) =>
        Disks.Explain(
            new(cause, reason, CheckReplication(view)),
            view.InSync.Select(r => r.Node).Concat(Disks.DelayingDecisions(VoterConfiguration))
        );

    private string FailoverCommand(string options = "") =>
        $"failover failover{(State!.Views.Count > 1 ? " --partition N" : "")}{options}";

    private (string Advice, bool IsAutomatic) HowToReplace(PartitionId partition, View view, NodeId[] holders)
    {
        if (holders is [])
        {
            // A forced failover needs a live replica to promote, even an empty one.
            var first = PeerStatuses.Keys.Any(node => ReportOf(node, partition) is not null)
                ? ""
                : $"start {view.Primary.Node} with an empty data directory and ";
            return (
                $"{Start([.. view.InSync.Select(r => r.Node)])}; if that data is permanently lost, {first}run `{FailoverCommand(" --accept-data-loss")}`",
                false
            );
        }

        var fit = Array.FindAll(holders, node =>
            ReportOf(node, partition) is { Fault: null } report
            && (node != view.Primary.Node || report.Role is ReplicaRole.Candidate or ReplicaRole.Starting)
        );
        NodeId[] eligible = [.. fit.Except(State!.Maintenance)];
        var advice =
            fit is []
                ? $"no in-sync replica is healthy: repair or restart {List(view.InSync.Select(r => r.Node), "or")}"
            : State.Paused ? $"automatic failover is paused: run `failover resume` to promote {List(fit, "or")}"
            : eligible is [] ? $"{Are(fit)} in sync but in maintenance: run `failover maintenance disable {fit[0]}`"
            : $"{Are(eligible)} in sync: wait for the failover, or force it with `{FailoverCommand()}`";
        return (advice, eligible is not [] && !State.Paused);
    }

    private Diagnosis? OfSite() =>
        HoldsSiteLease ? null
        : State!.Site is null
            ? new(
                OutageCause.SiteUnpaired,
                "this site does not yet know which site is active",
                "start the other site, and check failover.site.follow"
            )
        : new(
            OutageCause.SiteLease,
            "neither the other site nor the witness confirms that this site is active",
            "restore the connection to one of them"
        );

    private Diagnosis? OfPrimary(View view, ReplicaReport primary)
    {
        var node = view.Primary.Node;
        if (
            primary is { Role: ReplicaRole.Promoting, Unavailability: UnavailabilityCause.TooFewInSync }
            && primary.Epoch == view.Epoch
        )
            return new(
                OutageCause.Promoting,
                $"{node} cannot complete its promotion because too few replicas respond for min-in-sync",
                HowToAddReplica(view)
            );
        if (primary.Role != ReplicaRole.Primary || primary.Epoch != view.Epoch)
            return NotCommitting(
                OutageCause.Promoting,
                $"{node} has not completed its {(primary.Role == ReplicaRole.Draining ? "switchover" : "promotion")}{Fault(primary)}",
                view
            );
        return (primary.Released ? UnavailabilityCause.NoLease : primary.Unavailability) switch
        {
            UnavailabilityCause.NoLease => new(
                OutageCause.NoLease,
                $"the primary {node} has no lease",
                $"check latency and packet loss between {node} and the voters' heartbeat ports"
            ),
            UnavailabilityCause.Stalled => NotCommitting(
                OutageCause.Stalled,
                $"writes are not committing on the primary {node}{Fault(primary)}",
                view
            ),
            UnavailabilityCause.TooFewInSync => new(
                OutageCause.MinInSync,
                LiveInSync(view) is [_, _, ..] live
                    ? $"writes are rejected because too few of {List(live)} respond to {node} and min-in-sync requires more"
                    : $"writes are rejected because only {node} is in sync and min-in-sync requires more",
                HowToAddReplica(view)
            ),
            UnavailabilityCause.Full => new(
                OutageCause.Full,
                $"the store is full on {WithLeastMemory(view)}, so writes that add data are rejected",
                "delete keys, or give every data node more memory"
            ),
            _ => null,
        };
    }

    /// <summary>A primary stores no more than its smallest replica can hold.</summary>
    private NodeId WithLeastMemory(View view) =>
        view
            .InSync.Select(r => r.Node)
            .Prepend(view.Primary.Node)
            .MinBy(node => Live(node)?.DataLimit is > 0 and var limit ? limit : long.MaxValue);

    private static string CheckReplication(View view) =>
        view.InSync is [var only]
            ? $"check the disk of {only.Node}"
            : $"check the disks of {List(view.InSync.Select(r => r.Node))}, and the connections between their data ports";

    private NodeId[] LiveInSync(View view) =>
        [.. view.InSync.Select(r => r.Node).Where(node => Live(node) is not null)];

    private string HowToAddReplica(View view)
    {
        // A voter that has never reported may hold data.
        NodeId[] others =
        [
            .. PeerStatuses
                .Keys.Union(VoterConfiguration.All)
                .Where(node =>
                    view.On(node) is null && PeerStatuses.GetValueOrDefault(node)?.Report is not { Replicas: [] }
                )
                .Order(),
        ];
        return Unreachable(others.Concat(view.InSync.Select(r => r.Node))) is [_, ..] down ? $"start {List(down)}"
            : view.InSync.Length > 1 ? CheckReplication(view)
            : others is [] ? "add a data node, or lower failover.replication.min-in-sync"
            : $"{List(others)} must catch up";
    }
}
