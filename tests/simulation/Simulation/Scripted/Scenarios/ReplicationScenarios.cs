using Failover.Core.Store;
using static Failover.Simulation.Scripted.Cluster;
using static Failover.Simulation.Scripted.ScriptedScenario;

namespace Failover.Simulation.Scripted.Scenarios;

/// <summary>Late, repeated and missing messages between a primary and its followers.</summary>
internal static class ReplicationScenarios
{
    /// <summary>The old primary's entry has the sequence of the new barrier, which the standby has already acknowledged.</summary>
    public static ScriptedScenario An_entry_of_a_deposed_primary_arrives_after_the_next_barrier => new(FiveNodes, c =>
        {
            var stale = c.Messages.Hold(m => m.From == c.A && m.Body is ReplicaMessage.Replicate);
            c.BeginWrite(c.A);
            c.Until(() => stale.Matched.Where(HasEntries).DistinctBy(m => m.To).Count() == 2);

            var epoch = c.View.Epoch;
            var acks = c.Messages.Hold(m => m.Body is ReplicaMessage.Ack ack && ack.Epoch > epoch);
            c.Crash(c.A);
            c.Until(() => acks.Matched.Any(m => m.From.Logs[0].Last.Epoch > epoch));
            var repairs = c.Messages.Hold(m => m.From == c.Primary && m.Body is ReplicaMessage.Replicate);
            stale.Release();
            c.RunFor(Ms(20));
            acks.Release();
            c.Until(() => c.Serves(c.Primary));
            repairs.Release();
        });

    /// <summary>Installing it again would discard the acknowledged entries that follow it.</summary>
    public static ScriptedScenario A_copy_of_an_installed_snapshot_arrives_late =>
        new(ThreeNodes with { RetainedEntries = 1 }, c =>
        {
            c.CrashStandby(c.B);
            c.World.Disks.Wipe(c.B);
            for (var i = 0; i < 30; i++)
                c.Write();
            var snapshot = c.Messages.Copy(m => m.Body is ReplicaMessage.SnapshotPart);
            c.Restart(c.B);
            c.Until(() => snapshot.HasMatched && c.IsInSync(c.B));

            c.Write();
            c.Messages.Hold(m => m.From == c.A && m.Body is ReplicaMessage.Replicate);
            snapshot.Release();
            c.RunFor(Ms(20));
            c.Crash(c.A);
            c.Until(() => c.Serves(c.B));
        });

    public static ScriptedScenario The_in_sync_set_shrinks_below_the_minimum_during_a_write =>
        new(ThreeNodes with { MinInSync = 2 }, c =>
        {
            var entries = c.Messages.Hold(m => m.To == c.B && m.Body is ReplicaMessage.Replicate);
            var write = c.BeginWrite(c.A);
            c.Crash(c.B);
            c.World.Disks.Wipe(c.B);
            c.World.Processes.Start(c.B);
            c.Until(() => c.View.InSync.Length == 1);
            c.Settle();
            Expect(write.Outcome is null, "enough hold what is acknowledged");

            entries.Release();
            c.Within(Ms(2_000), "a withheld reply is sent once enough replicas are in sync", () => write.Succeeded);
        });

    /// <summary>The primary tracks both the old and the new replica of that node, and must not spin on the old one's deadline.</summary>
    public static ScriptedScenario A_standby_returns_empty_before_its_removal_commits => new(ThreeNodes, c =>
        {
            var prepares = c.Messages.Hold(m => m.From == c.A && m.Body is RegisterMessage.Prepare);
            var attaches = c.Messages.Record(m => m.From == c.B && m.Body is ReplicaMessage.Attach);
            c.Crash(c.B);
            c.World.Disks.Wipe(c.B);
            var write = c.BeginWrite(c.A);
            c.Restart(c.B);
            c.Until(() => attaches.HasMatched && prepares.HasMatched);
            c.RunFor(Ms(5_000));
            Expect(write.Outcome is null, "in sync means holding all");

            prepares.Drop();
            c.Until(() => write.Succeeded && c.IsInSync(c.B));
        });

    /// <summary>The proposal to add it times out, and its retry commits after the proposal to remove it.</summary>
    public static ScriptedScenario A_replica_is_added_after_its_node_has_lost_the_data => new(ThreeNodes, c =>
        {
            c.CrashStandby(c.B);
            var lost = new ReplicaId(c.B.Name, c.B.Logs[0].Data);
            var prepares = c.Messages.Hold(m => m.From == c.A && m.Body is RegisterMessage.Prepare);
            var timeouts = c.Messages.Record(m => m.Body is ReplicaInput.ProposalEnded { Change: Change.AddInSync });
            c.Restart(c.B);
            c.Until(() => prepares.HasMatched);

            c.Crash(c.B);
            c.World.Disks.Wipe(c.B);
            var attaches = c.Messages.Record(m => m.Body is ReplicaMessage.Attach attach && attach.From != lost);
            c.Restart(c.B);
            c.Until(() => attaches.HasMatched);
            c.Crash(c.B);
            c.Until(() => timeouts.HasMatched);
            prepares.Drop();
            c.Until(() => c.View.Contains(lost));

            var write = c.BeginWrite(c.A);
            c.Within(Ms(5_000), "a replica without its data leaves the in-sync set", () => write.Succeeded);
        });

    public static ScriptedScenario Every_acknowledgement_of_a_catch_up_arrives_twice =>
        new(ThreeNodes with { BatchEntries = 3 }, c =>
        {
            c.CrashStandby(c.B);
            for (var i = 0; i < 100; i++)
                c.Write();
            c.Messages.Duplicate(Ms(0.1), m => m.Body is ReplicaMessage.Ack);
            var sent = c.Messages.Record(HasEntries);
            c.Restart(c.B);
            c.Until(() => c.IsInSync(c.B));

            var sequences = sent.Matched.SelectMany(m => EntriesOf(m).Select(e => e.Sequence)).ToArray();
            Expect(sequences.Length >= 100 && sequences.Distinct().Count() == sequences.Length, "no flood");
        });

    /// <summary>The primary executes a full batch in each round trip, so the follower must receive more than that.</summary>
    public static ScriptedScenario A_follower_catches_up_under_saturating_load =>
        new(FiveNodes with { BatchEntries = 16 }, c =>
        {
            c.Messages.Delay(Ms(20), m => m.To == c.B && m.Body is ReplicaMessage.Replicate);
            c.Messages.Delay(Ms(30), m => m.To == c.C && m.Body is ReplicaMessage.Replicate);
            c.CrashStandby(c.C);
            var isLoaded = true;
            void Next() => c.World.After(TimeSpan.Zero, () => _ = isLoaded ? c.BeginWrite(c.A, Next) : null);
            for (var i = 0; i < 48; i++)
                Next();
            c.Until(() => ReplicaOn(c.A)!.Commit > 200);

            c.Restart(c.C);
            c.Within(Ms(1_500), "a follower catches up under load", () => c.IsInSync(c.C));
            isLoaded = false;
        });

    /// <summary>If each retry ended its batch, the queue would grow, which causes further retries.</summary>
    public static ScriptedScenario Retries_of_queued_writes_share_their_batch => new(ThreeNodes, c =>
        {
            var batches = c.Messages.Record(HasEntries);
            List<Call> calls = [];
            for (var i = 0; i < 20; i++)
            {
                calls.Add(c.BeginWrite(c.A));
                calls.Add(ScriptedClient.Retry(c.A, calls[^1]));
            }

            c.Until(() => calls.All(call => call.Succeeded));
            Expect(batches.Matched.Count == 1, "a retry does not end its batch");
        });

    public static ScriptedScenario A_retry_of_a_large_write_is_not_sent_to_the_followers =>
        new(ThreeNodes with { BatchEntries = 3 }, c =>
        {
            var chunks = c.Messages.Record(m => m.Body is ReplicaMessage.Part);
            var write = c.Client.Submit(c.A, new Command.Put("large", new string('1', 200)));
            c.Until(() => write.Succeeded && chunks.HasMatched);
            c.Settle();

            chunks.Matched.Clear();
            var retry = ScriptedClient.Retry(c.A, write);
            c.Until(() => retry.Succeeded);
            Expect(!chunks.HasMatched, "a known result is not replicated again");
        });

    /// <summary>The script's effects belong to the first epoch, and must not be logged when the same node leads again.</summary>
    public static ScriptedScenario A_slow_script_outlasts_two_switchovers => new(ThreeNodes, c =>
        {
            var end = c.Messages.Hold(m => m.Body is ReplicaInput.DetachedEnded);
            var script = c.Client.Submit(c.A, "slow;set key 0 0");
            c.Until(() => end.HasMatched);
            c.SwitchOver(c.B);
            c.SwitchOver(c.A);

            var write = c.BeginWrite(c.A);
            c.Within(Ms(1_000), "a script ends with its epoch", () => write.Succeeded);
            end.Release();
            c.Write();
            Expect(script.Outcome is RequestOutcome.NotPrimary, "a script ends with its epoch");
        });

    private static bool HasEntries(Message message) => !EntriesOf(message).IsEmpty;

    private static ImmutableArray<LogEntry> EntriesOf(Message message) =>
        (message.Body as ReplicaMessage.Replicate)?.Entries ?? [];
}
