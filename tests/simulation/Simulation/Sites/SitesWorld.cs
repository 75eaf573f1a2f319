using Failover.Core.Sites;
using Failover.Core.Store;
using Failover.Core.Store.Hashes;
using Failover.Simulation.Checks;

namespace Failover.Simulation.Sites;

/// <summary>Two sites, a witness, the network between them, and clients who write wherever they are let.</summary>
internal sealed partial class SitesWorld
{
    public static readonly TimeSpan BeatEvery = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(300);
    private const string Witness = "w";

    private readonly PriorityQueue<Action, (TimeSpan At, long Order)> _events = new();
    private readonly HashSet<(string From, string To)> _cuts = [];
    private readonly SiteMachine _a;
    private readonly SiteMachine _b;
    private readonly Action<string>? _log;
    private readonly Dictionary<string, (long Version, SessionStamp Session)> _acknowledged = [];
    private readonly List<(string Key, long Term, TimeSpan At)> _timeline = [];
    private long _newestTerm;
    private long _highestVersion;
    private long _order;
    private long _writes;

    public SitesWorld(SitesScenario scenario, Action<string>? log)
    {
        (Scenario, _log) = (scenario, log);
        Random = new SeededRandom(scenario.Seed + 1);
        SettingsRandom = new SeededRandom(scenario.Seed * 0xC4CEB9FE1A85EC53);
        ExecutionRandom = new SeededRandom(scenario.Seed * 0x8CB92BA72F3D8DD7);
        _a = new SiteMachine(this, "a", scenario.RateOfA);
        _b = new SiteMachine(this, "b", scenario.RateOfB);
        (_a.Other, _b.Other) = (_b, _a);
    }

    public SitesScenario Scenario { get; }

    public SeededRandom Random { get; }

    public TimeSpan Now { get; private set; }

    public int Acknowledged => _acknowledged.Count;

    public Coverage Coverage { get; } = new();

    public long Steps { get; private set; }

    /// <summary>Equal for two runs whose events occurred at the same times.</summary>
    public ulong TraceHash { get; private set; }

    public bool Logs => _log is not null;

    private SiteMachine[] Sites => [_a, _b];

    public void Run()
    {
        _a.Start();
        _b.Start();
        if (Scenario.MixesSettings)
            PlanIsolations();
        foreach (var (at, fault, duration) in Scenario.Faults)
            PlanFault($"{fault}", at, site => Strike(fault, site, duration));
        At(TimeSpan.FromSeconds(1), Write);
        At(TimeSpan.FromSeconds(1), RunScripts);
        PlanRestartsAndRestores();
        RunUntil(SitesScenario.FaultsEnd + TimeSpan.FromSeconds(10));
        _cuts.Clear();
        CorrectSettings();
        foreach (var site in Sites.Where(s => !s.IsUp))
            site.Start();
        RunUntil(Now + (SitesScenario.TakeoverAfter * 6));
        // Without anybody who takes over by himself, an operator must.
        if (!Sites.Any(s => s.MayAcknowledge))
        {
            Random.Pick(Sites).TakeOver();
            RunUntil(Now + (SitesScenario.TakeoverAfter * 6));
        }

        CheckEnd();
    }

    public void Log(string what) => _log?.Invoke(FormattableString.Invariant($"{Now.TotalSeconds:0.000} {what}"));

    public void At(TimeSpan delay, Action happens) => _events.Enqueue(happens, (Now + delay, ++_order));

    /// <summary>A question to the other site. Either way may lose it; then the asker gives up after a while.</summary>
    public void Request<T>(SiteMachine from, SiteMachine to, Action<Action<T>> ask, Action failed, Action<T> answered)
    {
        var (run, isOver) = (from.Run, false);
        void End(Action how)
        {
            if (isOver || !from.IsUp || from.Run != run)
                return;
            isOver = true;
            how();
        }

        At(Timeout, () => End(failed));
        if (_cuts.Contains((from.Name, to.Name)))
            return;
        At(Latency(), () =>
        {
            if (to.IsUp)
                ask(answer =>
                {
                    if (!_cuts.Contains((to.Name, from.Name)))
                        At(Latency(), () => End(() => answered(answer)));
                });
        });
    }

    /// <param name="next">The record to add; null to read only.</param>
    public void AskWitness(SiteMachine by, Guid witness, WitnessRecord? next, Action<WitnessRecord, bool> answered)
    {
        var run = by.Run;
        var records = _witnesses[witness];
        if (_cuts.Contains((by.Name, Witness)))
            return;
        At(Latency(), () =>
        {
            // A directory on a network may be shown as it was a while ago; what is created is checked by the server.
            var newest = next is null && Random.Chance(0.1) ? Random.Pick(records) : records[^1];
            var isWritten = next?.Number == records[^1].Number + 1;
            if (isWritten)
            {
                records.Add(next!);
                newest = next!;
                if (Logs)
                    Log($"witness: {next}");
            }

            if (_cuts.Contains((Witness, by.Name)))
                return;
            At(Latency(), () =>
            {
                if (by.IsUp && by.Run == run)
                    answered(newest, isWritten);
            });
        });
    }

    private TimeSpan Latency() =>
        Random.Between(TimeSpan.FromMilliseconds(0.2), TimeSpan.FromMilliseconds(Random.Chance(0.05) ? 200 : 20));

    private void RunUntil(TimeSpan end)
    {
        while (_events.TryPeek(out _, out var due) && due.At <= end)
        {
            var happens = _events.Dequeue();
            Now = due.At;
            Steps++;
            TraceHash = (TraceHash ^ (ulong)Now.Ticks) * 1099511628211;
            happens();
            if ((_a.MayAcknowledge && _b.MayAcknowledge) || (_a.IsHeld && _b.IsHeld))
                throw new Violation("one active site", $"both may acknowledge at {Now}");
        }

        Now = end;
    }

    /// <summary>A fault that is impossible at a random site is retried, and counted as skipped if it stays so.</summary>
    /// <param name="inject">Returns null if it has injected the fault; otherwise the reason.</param>
    private void PlanFault(string kind, TimeSpan at, Func<SiteMachine, string?> inject)
    {
        // An operator's command leaves nothing to heal, so it can wait for the last crashes and cuts to end.
        var isCommand = kind is nameof(SiteFault.HandOver) or nameof(SiteFault.TakeOver);
        var deadline = SitesScenario.FaultsEnd + (isCommand ? TimeSpan.FromSeconds(9) : TimeSpan.Zero);
        Coverage.Faults.Plan();
        At(at, Attempt);

        void Attempt()
        {
            var site = Random.Pick(Sites);
            if (inject(site) is not { } reason)
                Log($"FAULT {kind} ({site.Name})");
            else if (Now + Timeout < deadline)
                At(Timeout, Attempt);
            else
                Coverage.Faults.Skip($"{kind}: {reason}");
        }
    }

    private string? Strike(SiteFault fault, SiteMachine site, TimeSpan duration)
    {
        string[] places = ["a", "b", Witness];
        switch (fault)
        {
            case SiteFault.CutOneWay:
                var from = Random.Pick(places);
                Cut([(from, Random.Pick([.. places.Where(p => p != from)]))], duration);
                break;
            case SiteFault.CutOff:
                var alone = Random.Pick(places);
                Cut(
                    [.. places.Where(p => p != alone).SelectMany(p => ((string, string)[])[(alone, p), (p, alone)])],
                    duration
                );
                break;
            case SiteFault.Crash or SiteFault.TakeOver when !site.IsUp:
                return "the site is down";
            case SiteFault.Crash:
                Crash(site, duration);
                break;
            case SiteFault.CrashBoth:
                Crash(_a, duration);
                Crash(_b, duration * Random.Unit());
                break;
            case SiteFault.HandOver when !site.MayAcknowledge:
                return "the site is not active";
            case SiteFault.HandOver:
                site.HandOver();
                break;
            case SiteFault.TakeOver:
                return site.TakeOver();
        }

        return null;
    }

    private void Cut((string, string)[] ways, TimeSpan duration)
    {
        _cuts.UnionWith(ways);
        At(duration, () => _cuts.ExceptWith(ways));
    }

    private void Crash(SiteMachine site, TimeSpan duration)
    {
        if (!site.IsUp)
            return;
        site.Crash();
        At(duration, () =>
        {
            if (!site.IsUp)
                site.Start();
        });
    }

    /// <summary>A client writes a key of its own, now here, now there.</summary>
    private void Write()
    {
        At(
            Random.Between(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(Scenario.MixesSettings ? 400 : 80)),
            Write
        );
        var site = Random.Pick(Sites);
        if (!site.IsUp)
            return;
        var key = $"k{++_writes}";
        var session = new SessionStamp($"c{_writes % 7}", _writes, Math.Max(0, _writes - 1_000));
        site.Ask(
            token => new ReplicaInput.Write(token, new Command.Put(key, "1"), session),
            outcome => OnAnswer(site, key, session, outcome)
        );
    }

    private void OnAnswer(SiteMachine site, string key, SessionStamp session, RequestOutcome outcome)
    {
        if (outcome is not RequestOutcome.Written { Result: CommandResult.Stored stored } written)
            return;
        if (!site.MayAcknowledge)
            throw new Violation("only the active site acknowledges", $"{site} at {Now}");
        var term = SiteState.TermOf(written.Epoch);
        if (term < _newestTerm)
            throw new Violation("an older term is silent", $"{site.Name} in term {term} after {_newestTerm}");
        if (long.IsOddInteger(term) != (site == _a))
            throw new Violation("each site has terms of its own", $"{site.Name} in term {term}");
        if (term > _newestTerm && stored.Version <= _highestVersion)
            throw new Violation(
                PartitionLedger.VersionRule,
                $"{site.Name} issued {stored.Version} after {_highestVersion}"
            );
        _highestVersion = Math.Max(_highestVersion, stored.Version);
        _newestTerm = term;
        _acknowledged.Add(key, (stored.Version, session));
        _timeline.Add((key, term, Now));
    }

    /// <summary>
    /// A site that takes over by itself lacks only the last writes: its copy may be one silence older than the other site's last
    /// renewal, on which that site may rely for one more.
    /// </summary>
    public void CheckAutomaticTakeover(SiteMachine site, TimeSpan silence)
    {
        if (site.State?.Site is not { IsActive: false } state)
            return;
        var writes = _timeline.FindAll(write => write.Term == state.Term);
        foreach (var (key, _, at) in writes)
        {
            if (writes[^1].At - at > (silence * 2) + Timeout && !site.Replica.Committed.TryGetValue(key, out _))
                throw new Violation("only a following site takes over by itself", $"{site} lacks {key} from {at}");
        }
    }

    private void CheckEnd()
    {
        if (Sites.Where(s => s.MayAcknowledge).ToArray() is not [var active])
            throw new Violation("one site is active in the end", $"{_a} {_b}");
        if (active.Replica.View!.IsBelowFloor || SiteState.TermOf(active.Replica.Epoch) != active.State!.Site!.Term)
            throw new Violation("a restore reaches its epoch in a new term", $"{active}");
        if (active.State.Level != Core.Membership.ProtocolLevel.Newest)
            throw new Violation("both sites reach the newest level", $"{active}");
        var (map, copy) = (active.Replica.Committed, active.Other.Replica.Committed);
        // The clients go on writing: the copy may be a moment behind.
        if (copy.Count < map.Count - 50 || copy.Items.Any(item => !IsCopyOf(map, item)))
            throw new Violation("the other site follows", $"{copy.Count} of {map.Count} keys");
        var kept = Sites.SelectMany(s => s.Tails).SelectMany(KeysOf).ToHashSet();
        foreach (var (key, (version, session)) in _acknowledged)
        {
            if (!map.TryGetValue(key, out var value))
            {
                if (!kept.Contains(key))
                    throw new Violation("nothing is thrown away", $"{key} (version {version}) is nowhere");
            }
            else if (value.Version != version)
                throw new Violation("a write keeps its version", $"{key}: {version}, now {value.Version}");
            else
                Retry(active, key, version, session);
        }
    }

    /// <summary>Only two kinds of keys ever change: leases expire, and their hash grows.</summary>
    private static bool IsCopyOf(StoredMap map, Item item) =>
        item.Value.Type == DataType.Hash
            ? HashType.Fields(item.Value).All(field => HashType.Find(map.ItemOf(item.Key).Value, field.Name) == field)
            : item.IsExpiredAt(map.Time) || map.ItemOf(item.Key) == item;

    private static IEnumerable<Bytes> KeysOf(DivergedTail tail) =>
        tail
            .Written.Select(e => e.Key)
            .Concat(
                tail.Entries.SelectMany(e =>
                    e.Command is Command.Effects executed
                        ? Effect.ReadAll(executed.Changes).Select(effect => effect.Key)
                        : [((Command.Put)e.Command).Key]
                )
            );

    /// <summary>Whatever site carried it out: who asks again gets the first answer.</summary>
    private static void Retry(SiteMachine active, string key, long version, SessionStamp session) =>
        active.Ask(
            token => new ReplicaInput.Write(token, new Command.Put(key, "1"), session),
            outcome =>
            {
                if (
                    outcome is RequestOutcome.Written { Result: CommandResult.Stored again }
                    && again.Version != version
                )
                    throw new Violation("exactly once", $"{key}: {version}, then {again.Version}");
            }
        );
}
