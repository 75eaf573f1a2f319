using Failover.Core.Membership;
using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation;

/// <summary>Processes that have nothing to do with the formation, and talk to it all the same.</summary>
internal sealed partial class World
{
    /// <summary>When a Monitor first decided to use the newest level.</summary>
    public TimeSpan? LevelProposedAt { get; set; }

    private void PlanOutsiders()
    {
        for (var i = 0; i < Outsiders.Count; i++)
        {
            var (machine, outsider) = (Outsiders[i], Scenario.Outsiders[i]);
            Coverage.Faults.Plan();
            After(outsider.At, () => Intrude(machine, outsider));
        }
    }

    /// <summary>Once the formation is known everywhere: a node that knows of none may rightly follow a stranger.</summary>
    private void Intrude(Machine machine, Outsider outsider)
    {
        var original = MachineOf(machine.Name);
        if (_healed)
        {
            Coverage.Faults.Skip("Outsider: the original is down, or a node has not joined the formation");
            return;
        }

        // A copy of a disk is told from the original only while that one is there.
        if (Machines.Any(m => m.Formation is null) || original.Process is null)
        {
            After(TimeSpan.FromMilliseconds(100), () => Intrude(machine, outsider));
            return;
        }

        if (Logs)
            Log($"{outsider.Kind} of {original.Name} starts at {machine.Address}");
        machine.Logs = [.. original.Logs.Select(_ => NewLog())];
        machine.Run = Math.Max(1, original.Run + Random.Below(3) - 1) * 1_000;
        if (outsider.Kind == OutsiderKind.Copy)
            (machine.Acceptor, machine.Formation) = (original.Acceptor, original.Formation);
        if (outsider.Kind == OutsiderKind.Stranger)
            BelongElsewhere(machine);
        StartProcess(machine);
    }

    /// <summary>A formation of one node that has lived for longer than this one.</summary>
    private void BelongElsewhere(Machine machine)
    {
        var formation = new FormationId(Random.Guid());
        var views = machine.Logs.Select(
            (log, p) =>
            {
                var self = new ReplicaId(machine.Name, log.Data);
                return KeyValuePair.Create(new PartitionId(p), new View(new Epoch(1_000), self, [self]));
            }
        );
        var ballot = new Ballot(1_000, machine.Name, new Incarnation(1));
        machine.Formation = formation;
        machine.Acceptor = new AcceptorState(
            ballot,
            ballot,
            new FormationState(
                formation,
                1_000,
                [machine.Name],
                System.Collections.Immutable.ImmutableSortedDictionary.CreateRange(views),
                false,
                [],
                []
            )
        );
    }

    private void InstallRelease(Machine machine)
    {
        var goesBack = MayGoBack(machine) && Random.Below(4) == 0;
        if (goesBack && machine.SupportedLevels == ProtocolLevelRange.Own)
            machine.WentBackAt = Now;
        machine.SupportedLevels = goesBack ? Machine.LastRelease : ProtocolLevelRange.Own;
    }

    /// <summary>
    /// Every restart is a chance to install the newer release. The older one can come back while another node runs it, too: after that
    /// the level may rise at any moment.
    /// </summary>
    private bool MayGoBack(Machine machine) =>
        !_healed
        && Machines.Any(m =>
            m != machine
            && m.Process is not null
            && m.SupportedLevels.Newest < ProtocolLevel.Newest
            && !_removals.Contains(m)
        );

    /// <summary>
    /// A voter whose running program does not speak the state's level. One that was silent for long may have lost its name to another
    /// process, and the others ask that one. A downgrade loses the race against a delayed heartbeat of the newer release.
    /// </summary>
    public Machine? LeftBehind(FormationState state) =>
        Machines.FirstOrDefault(m =>
            m.Process is not null
            && state.Voters.Contains(m.Name)
            && !m.SupportedLevels.Contains(state.Level)
            && !(LevelProposedAt - m.WentBackAt < MaxDelay + TimeSpan.FromMilliseconds(100))
            && !Outsiders.Any(o => o.Name == m.Name && o.Process is not null)
        );

    public bool IsCopy(Machine machine) => IsA(OutsiderKind.Copy, machine);

    public bool IsForeignNode(Machine machine) => IsA(OutsiderKind.Stranger, machine);

    public bool IsTwin(Machine machine) => IsA(OutsiderKind.Twin, machine);

    private bool IsA(OutsiderKind kind, Machine machine) =>
        machine.IsOutsider && Scenario.Outsiders[machine.Index - Machines.Count].Kind == kind;

    /// <summary>A node ends its run, and begins another one above an incarnation that the others know.</summary>
    public void RestartWithIncarnation(Machine machine, Incarnation known) => For(machine, Now, () =>
        {
            Crash(machine);
            machine.Run = Math.Max(machine.Run, known.Value);
            if (!machine.IsOutsider)
                StartProcess(machine);
        });

    /// <summary>An operator notices that a node has taken another one's place, and ends it.</summary>
    public void TakeAway(Machine outsider)
    {
        if (outsider.Process is not null)
            Crash(outsider);
    }
}
