using System.Text.Json;
using Akka.Actor;
using Failover.Core.Application;
using Failover.Core.Detection;
using Failover.Core.Voting;
using Failover.Node.Application;

namespace Failover.Node.Hosting;

/// <summary>Executes the steps of <see cref="ApplicationReplication"/>, and publishes its evidence. One run at a time.</summary>
/// <param name="store">Completes when the node can route requests.</param>
/// <param name="wasPaused">The paused flag on the node's disk, which applies until the node has learned the formation's state.</param>
internal sealed class HandlerRuns(
    NodeRuntime runtime,
    IActorRef voter,
    ApplicationHandler handler,
    Task<INodeService> store,
    bool wasPaused
)
{
    private static readonly TimeSpan StoreTimeout = TimeSpan.FromSeconds(2);

    private readonly ApplicationReplication _replication = new(runtime.Settings.Node);
    private bool _wantsCopy;

    /// <summary>Makes the next run replace the application's data. Thread-safe.</summary>
    public void RequestCopy() => Volatile.Write(ref _wantsCopy, true);

    /// <returns>Null on success; otherwise the error.</returns>
    public async Task<string?> Run(DesiredRole desired, bool isStopping, CancellationToken abort)
    {
        var step = _replication.Begin(
            desired,
            new RunConditions
            {
                IsPaused = runtime.StateCache.State is { } state
                    ? state is { Paused: true, Site: not { IsActive: false } }
                    : wasPaused,
                NeedsLease = isStopping || runtime.Settings.Site is not null,
                PrimaryServes =
                    desired.Primary is { } primary
                    && runtime.PeerStatuses.Peers.GetValueOrDefault(primary)
                        is { Verdict: Verdict.Alive, Report.Application: null or { Serves: true } },
                WantsCopy = Interlocked.Exchange(ref _wantsCopy, false),
            }
        );
        while (true)
        {
            Publish();
            if (step is ApplicationStep.End end)
                return end.Failure;
            var result = await Execute(step, desired, abort);
            // A killed handler has observed nothing.
            if (abort.IsCancellationRequested)
                return result.Failure ?? "terminated because the role was lost";
            step = _replication.Continue(result);
        }
    }

    private Task<StepResult> Execute(ApplicationStep step, DesiredRole desired, CancellationToken abort) =>
        step switch
        {
            ApplicationStep.Read => Read(abort),
            ApplicationStep.Write write => Write(write.Set, abort),
            ApplicationStep.Call call => handler.Run(desired, call, _replication.Report?.Set, abort),
            _ => throw new System.Diagnostics.UnreachableException($"Unhandled step: {step}"),
        };

    private async Task<StepResult> Read(CancellationToken abort)
    {
        var (stored, refusal) = await (await store).Read(EligibleSet.Key, stale: false, StoreTimeout, abort);
        if (refusal is not null)
            return new($"{EligibleSet.Key} cannot be read: {refusal.Detail}");
        return (stored is { } value ? Parse(value) : EligibleSet.Absent) is { } set
            ? new(Failure: null) { Set = set }
            : new($"{EligibleSet.Key} is not of the form \"EPOCH PRIMARY STANDBY…\": correct or delete it");
    }

    private static EligibleSet? Parse(StoredValue value) =>
        JsonElement.Parse(value.Json.Span) is { ValueKind: JsonValueKind.String } text
            ? EligibleSet.Parse(text.ToString(), value.Version)
            : null;

    private async Task<StepResult> Write(EligibleSet set, CancellationToken abort)
    {
        var put = new Command.Put(EligibleSet.Key, $"\"{JsonEncodedText.Encode(set.ToString())}\"", set.Version);
        var (done, refusal) = await (await store).Write(put, session: null, StoreTimeout, abort);
        return done?.Result is CommandResult.Stored stored
            ? new(Failure: null) { Set = set with { Version = stored.Version } }
            : new($"{EligibleSet.Key} cannot be written: {refusal?.Detail ?? "it was changed concurrently"}");
    }

    private void Publish()
    {
        var (status, report) = (runtime.NodeStatus, _replication.Report);
        status.ApplicationIsLeftStopped = _replication.IsLeftStopped;
        var before = status.ApplicationReport;
        if (report == before)
            return;
        status.ApplicationReport = report;
        // Positions can wait for the next heartbeat.
        if ((report?.State, report?.Set) != (before?.State, before?.Set))
            voter.Tell(VoterInput.ReplicaChanged.Instance);
    }
}
