using Failover.Simulation.Application;
using Failover.Simulation.Checks;
using Failover.Simulation.Clients;
using Failover.Simulation.Infrastructure;
using Failover.Simulation.Injection;
using Failover.Simulation.Nodes;
using Failover.Simulation.Operators;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation;

/// <summary>
/// Virtual time and the parts of a simulated formation, all driven by one thread from one seed (TigerBeetle's VOPR and
/// FoundationDB's simulator are the models). What runs on the machines is the real core.
/// </summary>
internal sealed class World
{
    /// <summary>Something that happens at a machine, or in the world when <paramref name="At"/> is null.</summary>
    /// <param name="Run">Only this run of the machine's process; 0: whichever runs then.</param>
    private readonly record struct Event(Machine? At, long Run, Action Action);

    private const int SpinLimit = 200_000;
    private const int FloodLimit = 20_000;

    private readonly PriorityQueue<Event, (long Ticks, long Order)> _queue = new();
    private long _order;
    private long _sameInstant;
    private ulong _trace = 14695981039346656037;
    private readonly Action<string>? _log;
    private readonly Dictionary<NodeId, Machine> _byName;

    public World(Scenario scenario, Action<string>? log)
    {
        Scenario = scenario;
        _log = log;
        var random = new SeededRandom(scenario.Seed ^ 0xD1B54A32D192ED03);
        Random = random.Fork();
        Network = new(this, random.Fork(), scenario.Nodes + scenario.Spares + scenario.Outsiders.Count);
        Workload = new(this, random.Fork());
        Ledgers =
        [
            .. Enumerable.Range(0, scenario.Partitions).Select(p => new PartitionLedger(this, new PartitionId(p))),
        ];
        Register = new RegisterLedger(this);
        Triggers = new TriggeredFaults(this);
        Machines =
        [
            .. Enumerable
                .Range(0, scenario.Nodes)
                .Select(i => new Machine(
                    this,
                    new NodeId(i < scenario.DataNodes ? $"app{i + 1}" : $"monitor{i - scenario.DataNodes + 1}"),
                    i,
                    hasData: i < scenario.DataNodes,
                    1 + random.Between(-scenario.ClockSkew / 2, scenario.ClockSkew / 2)
                )),
            .. Enumerable
                .Range(0, scenario.Spares)
                .Select(i => new Machine(this, new NodeId($"new{i + 1}"), scenario.Nodes + i, hasData: true, 1)
                {
                    Joins = true,
                }),
        ];
        (Disks, Clocks, Processes, Monitors) = (new(this), new(this), new(this), new(this));
        (Faults, DiskFaults, Intruders, Progress) = (new(this), new(this), new(this), new(this));
        (Members, Voting, Recovery, Upgrade) = (new(this), new(this), new(this), new(this));
        Voters = [.. Machines.Where(m => !m.Joins).Take(scenario.MaxVoters).Select(m => m.Name).OrderBy(n => n)];
        Outsiders =
        [
            .. scenario.Outsiders.Select(
                (o, i) =>
                {
                    var original = Machines[o.Index % scenario.Nodes];
                    return new Machine(this, original.Name, Machines.Count + i, original.HasData, 1)
                    {
                        IsOutsider = true,
                    };
                }
            ),
        ];
        ExecutionRandom = random.Fork();
        Everyone = [.. Machines, .. Outsiders];
        _byName = Machines.ToDictionary(m => m.Name);
        Application = scenario.HasApplication ? new(this) : null;
    }

    public Scenario Scenario { get; }

    public SeededRandom Random { get; }

    /// <summary>For scripts and wall clocks.</summary>
    public SeededRandom ExecutionRandom { get; }

    /// <summary>The formation's.</summary>
    public IReadOnlyList<Machine> Machines { get; }

    /// <summary>Strangers, twins and copies that bear the same names.</summary>
    public IReadOnlyList<Machine> Outsiders { get; }

    /// <summary>The machines and the outsiders.</summary>
    public IReadOnlyList<Machine> Everyone { get; }

    public System.Collections.Immutable.ImmutableArray<NodeId> Voters { get; }

    public IReadOnlyList<PartitionLedger> Ledgers { get; }

    public RegisterLedger Register { get; }

    public TriggeredFaults Triggers { get; }

    public Network Network { get; }

    public Disks Disks { get; }

    public Clocks Clocks { get; }

    public Processes Processes { get; }

    public MonitorPlacement Monitors { get; }

    public FaultInjector Faults { get; }

    public DiskFaults DiskFaults { get; }

    public Intruders Intruders { get; }

    public MemberOperator Members { get; }

    public VoterOperator Voting { get; }

    public RecoveryOperator Recovery { get; }

    public RollingUpgrade Upgrade { get; }

    public Workload Workload { get; }

    public ReplicatedApplication? Application { get; }

    public ProgressCheck Progress { get; }

    public Coverage Coverage { get; } = new();

    public TimeSpan Now { get; private set; }

    /// <summary>Two runs that went the same way have the same one.</summary>
    public ulong TraceHash => _trace;

    public long Steps { get; private set; }

    public bool Logs => _log is not null;

    /// <summary>The faults have stopped.</summary>
    public bool IsHealed { get; private set; }

    public Machine MachineOf(NodeId node) => _byName[node];

    public Machine At(string address) => Everyone.First(m => m.Address == address);

    public void Log(string line) => _log?.Invoke($"{Now.TotalMilliseconds, 10:0.000} {line}");

    public void Trace(long a, long b)
    {
        _trace = (_trace ^ (ulong)a) * 1099511628211;
        _trace = (_trace ^ (ulong)b) * 1099511628211;
    }

    /// <summary>Plans an event of the world itself.</summary>
    public void After(TimeSpan delay, Action action) =>
        _queue.Enqueue(new Event(null, 0, action), (Later(Now + delay).Ticks, _order++));

    /// <summary>Plans something for one run of a machine's process; it never happens if that run ends first.</summary>
    public void For(Machine machine, TimeSpan at, Action action) => For(machine, machine.Run, at, action);

    /// <param name="run">Only this run of the machine's process; 0: whichever runs then.</param>
    public void For(Machine machine, long run, TimeSpan at, Action action) =>
        _queue.Enqueue(new Event(machine, run, action), (Later(at).Ticks, _order++));

    /// <summary>Lets time pass until <paramref name="end"/>, or until <paramref name="done"/> says so.</summary>
    public bool RunUntil(TimeSpan end, Func<bool>? done = null) => RunUntil(end, done, TimeSpan.FromMilliseconds(20));

    /// <summary>Evaluates <paramref name="done"/> first, and after every event.</summary>
    public bool StepUntil(TimeSpan end, Func<bool> done) => done() || RunUntil(end, done, TimeSpan.Zero);

    private bool RunUntil(TimeSpan end, Func<bool>? done, TimeSpan pollInterval)
    {
        var lookAgain = Now;
        while (_queue.TryPeek(out var next, out var when) && when.Ticks <= end.Ticks)
        {
            _queue.Dequeue();
            Advance(when.Ticks);
            if (Happens(next))
            {
                Steps++;
                Trace(when.Ticks, next.At?.Index ?? -1);
            }

            if (done is null || Now < lookAgain)
                continue;
            if (done())
                return true;
            lookAgain = Now + pollInterval;
        }

        Now = end;
        return done?.Invoke() ?? true;
    }

    /// <summary>An operator proposes the change at any running node, and ignores the outcome.</summary>
    public void Ask(Change change) => Surviving()?.Process!.Propose(change, TimeSpan.FromSeconds(2), _ => { });

    public IEnumerable<Machine> Others(Machine machine) => Machines.Where(m => m != machine);

    public string ZoneOf(Machine machine) => $"zone{machine.Index % Scenario.Zones}";

    public void Run()
    {
        Start();
        RunUntil(Scenario.FaultsFor);
        foreach (var fault in Triggers.Waiting)
            Coverage.Faults.Skip($"{fault.Kind}: its trigger never fired");
        Finish();
    }

    /// <summary>Ends the faults, and runs the final checks.</summary>
    public void Finish()
    {
        IsHealed = !DiskFaults.MajorityIsLost;
        if (IsHealed)
            new Healing(this).Run();
        else
            Workload.Stop();
        Progress.CheckWhatIsLeft();
    }

    public void Start()
    {
        foreach (var machine in Machines)
        {
            if (Scenario.IsUpgrade && !machine.Joins && Random.Below(3) != 0)
                machine.SupportedLevels = Machine.LastRelease;
            if (machine.HasData)
                machine.Logs = [.. Enumerable.Range(0, Scenario.Partitions).Select(_ => Disks.NewLog())];
            After(TimeSpan.FromMilliseconds(Random.Between(0, 200)), () => Processes.Start(machine));
        }

        Workload.Start();
        Application?.Tick();
        Intruders.Plan();
        new FaultSchedule(this).Plan();
        if (Scenario.ReadsFromDeposed)
            new StaleReader(this).Poll();
    }

    /// <summary>A random machine whose process runs; null if there is none.</summary>
    public Machine? Surviving()
    {
        var able = Machines.Where(m => m is { Process: not null, Paused: false }).ToArray();
        return able.Length == 0 ? null : Random.Pick(able);
    }

    private TimeSpan Later(TimeSpan at) => at > Now ? at : Now;

    private void Advance(long ticks)
    {
        _sameInstant = ticks == Now.Ticks ? _sameInstant + 1 : 0;
        if (_sameInstant > SpinLimit)
            throw new Violation(
                "no spinning",
                $"{SpinLimit} events at one instant, like {_queue.Peek().Action.Method.Name} of {_queue.Peek().Action.Target}"
            );
        if (_queue.Count > FloodLimit * (1 + (Scenario.Partitions / 50)))
            throw new Violation("no flood", $"{_queue.Count} events are under way at once");
        Now = TimeSpan.FromTicks(ticks);
    }

    private static bool Happens(Event next)
    {
        if (next.At is { } machine)
        {
            if (machine.Process is null || (next.Run != 0 && machine.Run != next.Run))
                return false;
            if (machine.Paused)
            {
                machine.Backlog.Enqueue(next.Action);
                return false;
            }
        }

        next.Action();
        return true;
    }
}
