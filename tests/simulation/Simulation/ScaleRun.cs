using Failover.Messages;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation;

/// <summary>A large formation without clients: what it costs when idle, and how it gets through changes.</summary>
internal static class ScaleRun
{
    public static int Print(TextWriter to, int nodes = 50, int partitions = 1_024)
    {
        var world = new World(Large(nodes, partitions), log: null);
        to.WriteLine(
            $"{nodes} data nodes in 3 zones, 5 voters, {partitions} partitions with 3 copies; times are virtual\n"
        );
        to.WriteLine(
            "| phase | seconds | messages per node and second: mean / most | register versions | register KiB | replicas per node |"
        );
        to.WriteLine("|---|---|---|---|---|---|");

        Phase("bootstrap", world.Start, IsWell);
        var idleUntil = world.Now + TimeSpan.FromSeconds(2);
        Phase("idle", () => { }, () => world.Now >= idleUntil);
        var (spare, lost) = (world.Machines[^1], world.Machines[nodes / 2]);
        Phase(
            "add a node",
            () => world.Members.ChangeMembers(spare, null),
            () => world.Register.Newest!.StageOf(spare.Name) is not null && IsWell()
        );
        Phase("a node dies: failover", () => world.Processes.Lose([lost]), () => world.Ledgers.All(Serves));
        Phase("its copies are rebuilt", () => { }, IsWell);
        return 0;

        bool IsWell() => world.Progress.WhatIsWrong() is null;

        bool Serves(Checks.PartitionLedger ledger) =>
            world.MachineOf(ledger.NewestView!.Primary.Node).Process?.ReplicaOf(ledger.Partition)?.Replica.Serves
            == true;

        void Phase(string name, Action begin, Func<bool> done)
        {
            var (start, version) = (world.Now, world.Register.Newest?.Version ?? 0);
            long[] before = [.. world.Machines.Select(m => m.MessagesSent)];
            begin();
            if (!world.RunUntil(start + TimeSpan.FromSeconds(30), done))
                throw new Violation("progress", $"{name}: {world.Progress.WhatIsWrong()}");

            var (seconds, state) = ((world.Now - start).TotalSeconds, world.Register.Newest!);
            double[] rates = [.. world.Machines.Select(m => (m.MessagesSent - before[m.Index]) / seconds)];
            int[] replicas =
            [
                .. state.Views.Values.SelectMany(v => v.InSync).CountBy(r => r.Node).Select(c => c.Value),
            ];
            var size = StateCodec.Encode(new AcceptorState(Ballot.None, Ballot.None, state)).Length / 1_024;
            to.WriteLine(
                FormattableString.Invariant(
                    $"| {name} | {seconds:0.00} | {rates.Average():0} / {rates.Max():0} | {state.Version - version} | {size} | {replicas.Min()} to {replicas.Max()} |"
                )
            );
        }
    }

    private static Scenario Large(int nodes, int partitions) =>
        new()
        {
            Seed = 1,
            DataNodes = nodes,
            MonitorNodes = 0,
            MaxVoters = 5,
            Spares = 1,
            Partitions = partitions,
            Copies = 3,
            Zones = 3,
            RebuildAfter = TimeSpan.FromSeconds(1),
            Durable = true,
            Clients = 0,
            FaultsFor = TimeSpan.Zero,
            Loss = 0,
            Duplication = 0,
            Ordered = true,
            MaxDelay = TimeSpan.FromMilliseconds(0.2),
            Stragglers = 0,
            ClockSkew = 0,
            RetainedEntries = 1_000,
            BatchEntries = 4_096,
            DiskLatency = TimeSpan.FromMilliseconds(1),
            MinInSync = 1,
            OneStaysDead = false,
            Faults = [],
        };
}
