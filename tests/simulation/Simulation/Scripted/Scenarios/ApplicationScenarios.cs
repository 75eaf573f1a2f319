using Failover.Core.Application;
using Failover.Simulation.Application;
using static Failover.Simulation.Scripted.ScriptedScenario;

namespace Failover.Simulation.Scripted.Scenarios;

/// <summary>Handlers keep the servers of a replicated database in their roles.</summary>
internal static class ApplicationScenarios
{
    public const string ReturnRule = "a failed promotion returns to the last good primary";

    public static ScriptedScenario The_only_eligible_server_is_lost_for_a_while =>
        With(
            (c, database) =>
            {
                database.On(c.B).ReplicationFailsUntil = TimeSpan.MaxValue;
                c.Until(() => database.Set.Nodes.Length == 1 && database.Writer == c.A);
                c.RunFor(Ms(200));

                c.Crash(c.A);
                database.On(c.A).Role = ServerRole.Stopped;

                c.Within(Ms(200), "the store does not wait for the application", () => c.Serves(c.B));
                c.RunFor(Ms(2_000));
                c.World.Processes.Start(c.A);
                c.Within(Ms(3_000), "the role returns to the eligible node", () => database.Writer == c.A);
            }
        );

    /// <summary>The primary's node fails before it can record that its standby is gone.</summary>
    public static ScriptedScenario A_former_primary_keeps_running_without_its_standby =>
        With(
            (c, database) =>
            {
                database.CannotWrite = c.A;
                database.On(c.B).ReplicationFailsUntil = TimeSpan.MaxValue;
                c.RunFor(Ms(500));

                c.Crash(c.A);

                c.Within(Ms(1_000), "the standby takes over", () => database.Writer == c.B);
                c.RunFor(Ms(500));
            }
        );

    public static ScriptedScenario The_successor_of_a_switchover_cannot_be_promoted =>
        With(
            (c, database) =>
            {
                database.On(c.B).PromotionFailsUntil = TimeSpan.MaxValue;

                c.SwitchOver(c.B);

                c.Until(() => database.Writer is null);
                c.Within(Ms(3_000), ReturnRule, () => database.Writer == c.A);
            }
        );

    public static ScriptedScenario A_primary_continues_without_a_majority_while_its_standby_follows =>
        With(
            (c, database) =>
            {
                var server = database.On(c.A);
                c.LoseMonitor();
                c.Crash(c.B);

                c.RunFor(Ms(3_000));
                Cluster.Expect(server.Role == ServerRole.Primary, "a followed primary needs no majority");

                database.On(c.B).ReplicationFailsUntil = TimeSpan.MaxValue;
                c.Within(Ms(500), "without a majority or its standby, a primary stops", () =>
                    server.Role != ServerRole.Primary
                );
            }
        );

    public static ScriptedScenario The_node_of_a_serving_database_pauses_briefly =>
        With(
            (c, database) =>
            {
                var before = (c.View.Epoch, database.On(c.A).PromotedAt);

                c.World.Processes.Pause(c.A, Ms(600));
                c.RunFor(Ms(3_000));

                Cluster.Expect(
                    before == (c.View.Epoch, database.On(c.A).PromotedAt),
                    "a short pause moves no database"
                );
            }
        );

    /// <summary>The steps begin when both servers are eligible, and the one on <see cref="Cluster.A"/> serves.</summary>
    private static ScriptedScenario With(Action<Cluster, ReplicatedApplication> steps) =>
        new(ThreeNodes with { HasApplication = true }, c =>
        {
            var database = c.World.Application!;
            c.Until(() => database.IsWell && database.Writer == c.A);
            c.RunFor(Ms(500));
            steps(c, database);
        });
}
