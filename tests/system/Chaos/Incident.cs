using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Failover.Chaos;

/// <summary>One injection of a fault: its targets, the steps that faults share, and the checks of the formation's decisions.</summary>
internal sealed partial class Incident
{
    /// <summary>The limit for every step of a recovery. It is generous: this test checks liveness, not speed.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    public const string Monitor = "monitor1";

    private readonly ChaosOptions _options;
    private readonly Findings _findings;
    private readonly JsonElement _before;
    private readonly string _primary;
    private int _takeovers;
    private string[] _mayBeReplaced = [];

    /// <param name="before">The <c>/cluster</c> document of the healthy formation.</param>
    public Incident(
        LocalFormation formation,
        ChaosOptions options,
        Findings findings,
        JsonElement before,
        Victim victim,
        int partition,
        int seed
    )
    {
        (Formation, _options, _findings, _before, Partition) = (formation, options, findings, before, partition);
        _primary = before.Primary(partition)!;
        Seed = seed;
        var nodes = formation.Nodes;
        Victims = victim switch
        {
            Victim.Primary => [_primary],
            Victim.Standby => [before.InSync(partition).First(node => node != _primary)],
            Victim.Monitor => [Monitor],
            Victim.AllButPrimary => [.. nodes.Select(node => node.Name).Where(node => node != _primary)],
            Victim.All => [.. nodes.Select(node => node.Name)],
            _ => [],
        };
        Observer = nodes.FirstOrDefault(node => !Victims.Contains(node.Name)) ?? nodes[0];
        Load = new MixedLoad(nodes, Victims, options.Partitions, seed);
    }

    public LocalFormation Formation { get; }

    /// <summary>The partition whose primary and standby the fault refers to.</summary>
    public int Partition { get; }

    public int Seed { get; }

    public string[] Victims { get; }

    /// <summary>A node that the fault spares, if there is one.</summary>
    public RunningNode Observer { get; }

    public MixedLoad Load { get; }

    public static string[] UpOptions(ChaosOptions options) =>
        [
            "--partitions",
            $"{options.Partitions}",
            "--nodes",
            $"{options.Copies}",
            .. FormationTls.Current?.UpOptions ?? [],
            .. options.Settings.SelectMany(setting => new[] { "--set", setting }),
        ];

    /// <summary>Waits until every node is a member, every replica is in sync and in its role, and no problem is reported.</summary>
    public static Task<JsonElement> AwaitHealthy(LocalFormation formation, int partitions) =>
        formation.Until(
            Monitor,
            cluster =>
                cluster.AllAreMembers()
                && cluster.AllServe(formation.Nodes.Count(node => node.Roles.Contains("data")))
                && cluster.Problems() is []
                && Enumerable
                    .Range(0, partitions)
                    .All(partition =>
                        cluster
                            .InSync(partition)
                            .All(node =>
                                cluster.Reported(node, partition)
                                == (node == cluster.Primary(partition) ? "primary" : "standby")
                            )
                    ),
            "the formation is healthy",
            Timeout
        );

    public Task AwaitHealthy() => AwaitHealthy(Formation, _options.Partitions);

    public void Expect(bool condition, string violation)
    {
        if (!condition)
            _findings.Add(violation);
    }

    /// <summary>Without a retry, the fault would show nothing about sessions.</summary>
    public void ExpectBrokenConnections() =>
        Expect(Load.Sessions.Retries > 0, "no request of a session was sent twice");

    public async Task KillVictims()
    {
        var processes = Array.ConvertAll(Victims, Formation.ProcessOf);
        Array.ForEach(processes, process => process.Kill());
        await Task.WhenAll(processes.Select(process => process.WaitForExit()));
    }

    public Task StartFormation() => Formation.Up(UpOptions(_options));

    /// <summary>Waits for the failover, if the victim was the primary, and then for writes through all other nodes.</summary>
    public async Task ServeWithoutVictim()
    {
        if (Victims.Contains(_primary))
            await ExpectTakeover("failover");
        await Load.Writers.ProgressOfSurvivors();
    }

    /// <summary>The formation may take the primary role once from this node, and once from each that was slow before.</summary>
    public void AllowTakeoverFrom(string node) => _mayBeReplaced = [node, .. SlowNodes(_before)];

    /// <summary>The nodes that count as slow. They do so for a while after they have recovered.</summary>
    public static IEnumerable<string> SlowNodes(JsonElement cluster) =>
        from node in cluster.GetProperty("nodes").EnumerateArray()
        where node.TryGetProperty("slow", out var evidence) && evidence.ValueKind == JsonValueKind.String
        select node.GetProperty("node").GetString();

    /// <summary>The nodes' <c>failover.http.request-timeout</c>, which also applies to Redis commands.</summary>
    public async Task<TimeSpan> RequestTimeout()
    {
        var settings = await Formation.Http.GetStringAsync($"{Observer.Http}/config");
        var setting = RequestTimeoutSetting.Match(settings).Groups;
        return double.TryParse(setting["number"].Value, CultureInfo.InvariantCulture, out var number)
            ? TimeSpan.FromMilliseconds(setting["unit"].Value == "s" ? number * 1000 : number)
            : throw new InvalidOperationException("give failover.http.request-timeout in s or ms");
    }

    /// <summary>Waits until a successor serves, and checks that the history explains the change.</summary>
    /// <param name="kind">As the history names it.</param>
    public async Task ExpectTakeover(string kind)
    {
        var epoch = _before.Epoch(Partition) + ++_takeovers;
        await Formation.Until(
            Observer.Name,
            cluster => cluster.Epoch(Partition) >= epoch && cluster.Serves(Partition),
            "a successor serves",
            Timeout
        );
        var moves = await MovesSince(epoch);
        var move = moves.FirstOrDefault(move => move.Epoch == epoch);
        Expect(
            move?.Kind == kind && move.From == _primary && move.IsExplained,
            $"the history does not explain epoch {epoch} as a {kind} from {_primary}: {string.Join("; ", moves)}"
        );
    }

    /// <summary>Compares the recovered formation with the one before the fault.</summary>
    public async Task CheckDecisions(JsonElement after)
    {
        Expect(
            _before.GetProperty("formation").GetString() == after.GetProperty("formation").GetString(),
            "the formation's identity changed"
        );
        for (var partition = 0; partition < _options.Partitions; partition++)
            Expect(after.Epoch(partition) >= _before.Epoch(partition), $"the epoch of partition {partition} went back");

        // A full restart takes an unspecified number of epochs, and the primaries of several partitions are rebalanced.
        if (Victims.Contains(Observer.Name) || _options.Partitions > 1)
            return;
        var moves = await MovesSince(_before.Epoch() + 1);
        _takeovers += _mayBeReplaced.Distinct().Count(node => moves.Any(move => move.From == node && move.IsExplained));
        Expect(
            after.Epoch() == _before.Epoch() + _takeovers && moves.Length == _takeovers,
            $"expected {_takeovers} takeovers, but the epoch went from {_before.Epoch()} to {after.Epoch()}: {string.Join("; ", moves)}"
        );
    }

    private async Task<Decision[]> MovesSince(long epoch)
    {
        var history = await Formation.Http.GetFromJsonAsync<History>($"{Observer.Http}/history");
        return
        [
            .. history!.Events.Where(e =>
                e.Kind is "failover" or "switchover" && e.Partition == Partition && e.Epoch >= epoch
            ),
        ];
    }

    [GeneratedRegex(
        """^failover\.http\.request-timeout = "?(?<number>[0-9.]+) ?(?<unit>m?s)""",
        RegexOptions.Multiline
    )]
    private static partial Regex RequestTimeoutSetting { get; }

    private sealed record History(Decision[] Events);

    private sealed record Decision(
        string Kind,
        int? Partition,
        long? Epoch,
        string? From,
        string Reason,
        string[] Evidence
    )
    {
        public bool IsExplained =>
            Kind != "failover"
            || (From is not null && Reason.Contains(From, StringComparison.Ordinal) && Evidence.Length > 0);

        public override string ToString() =>
            $"{Kind} from {From} in epoch {Epoch}: {Reason} ({string.Join(", ", Evidence)})";
    }
}
