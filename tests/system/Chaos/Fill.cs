using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Failover.Chaos;

/// <summary>Fills the store to its limit, and then does everything that needs memory besides the data.</summary>
/// <param name="keys">The elements go to so many keys; strings go to so many hash tags.</param>
internal sealed partial class Fill(
    LocalFormation formation,
    ChaosOptions options,
    Findings findings,
    FillType type,
    int keys
)
{
    private const int Pipelined = 100;
    private static readonly string Padding = new('x', 50);

    /// <summary>A write that a full store accepts, once the key exists.</summary>
    private static readonly string[] Overwrite = ["SET", "fill:overwritten", new('x', 64 << 10)];

    private readonly string[] _nodes = [.. formation.Nodes.Where(n => n.Roles.Contains("data")).Select(n => n.Name)];
    private readonly List<int> _batches = [];
    private readonly List<string> _times = [];
    private long _peakBytes;

    public long Acknowledged => _batches.Count;

    private long Elements => Acknowledged * FillType.ElementsPerBatch;

    /// <returns>What it took.</returns>
    public async Task<string> Run()
    {
        await Incident.AwaitHealthy(formation, options.Partitions);
        var before = await DataBytes();
        await Step("fill", Store);
        var full = await DataBytes();
        Expect(full >= ((long)options.Heap << 20) / 2, $"writes were refused with only {full >> 20} MiB of data");
        await Step("restart", () => Restart(wiped: [], [.. formation.Nodes.Select(node => node.Name)]));
        await Step("rejoin", () => Restart(wiped: [_nodes[0]], [_nodes[0]]));
        await Step("catch up", CatchUp);
        await Step("export", Export);
        await Step("drain", Drain);
        var left = await DataBytes() - before;
        Expect(left < 1 << 20, $"{left >> 20} MiB are still counted after the drain");
        await Send(keys, i => ["DEL", KeyOf(i)], _ => { });
        await Send(1, _ => ["DEL", Overwrite[1]], _ => { });
        return $"{Elements} elements, {full >> 20} MiB; {string.Join(", ", _times)}; at most {_peakBytes >> 20} MiB resident";
    }

    private static string[] ElementsOf(int batch) =>
        [.. Enumerable.Range(0, FillType.ElementsPerBatch).Select(i => $"#{batch}#{i}{Padding}")];

    private string KeyOf(int batch) => $"fill:{{{batch % keys}}}";

    private void Expect(bool condition, string violation)
    {
        if (!condition)
            findings.Add($"fill with {type.Name}: {violation}");
    }

    private async Task Step(string name, Func<Task> step)
    {
        var clock = Stopwatch.StartNew();
        await step();
        _times.Add($"{name} {clock.Elapsed.TotalSeconds:0.0} s");
        foreach (var node in formation.Nodes)
        {
            // Fails if the process has exited.
            using var process = Process.GetProcessById(formation.ProcessOf(node.Name).Id);
            _peakBytes = Math.Max(_peakBytes, process.PeakWorkingSet64);
            Expect(
                !formation.LogOf(node.Name).Contains("OutOfMemory", StringComparison.Ordinal),
                $"{node.Name} ran out of memory in the step '{name}'"
            );
        }
    }

    private async Task Store()
    {
        await Send(1, _ => Overwrite, _ => { });
        using var redis = await Connect();
        for (var (first, isFull) = (0, false); !isFull; first += Pipelined)
        {
            var batches = Enumerable.Range(first, Pipelined).ToArray();
            await redis.SendAsync(batches.Select(batch => type.Add(KeyOf(batch), batch, ElementsOf(batch))));
            foreach (var batch in batches)
            {
                try
                {
                    await redis.ReadValues().WaitAsync(Incident.Timeout);
                    _batches.Add(batch);
                }
                catch (InvalidDataException refusal) when (refusal.Message.StartsWith("-OOM", StringComparison.Ordinal))
                {
                    isFull = true;
                }
            }
        }
    }

    private async Task Restart(string[] wiped, string[] nodes)
    {
        var processes = Array.ConvertAll(nodes, formation.ProcessOf);
        Array.ForEach(processes, process => process.Kill());
        await Task.WhenAll(processes.Select(process => process.WaitForExit()));
        foreach (var node in wiped)
            Directory.Delete(Path.Combine(formation.Directory, node), recursive: true);
        await Start(nodes);
    }

    /// <summary>A node misses more writes than the log keeps, so that it receives a snapshot while it has its old data.</summary>
    private async Task CatchUp()
    {
        await formation.StopNode(_nodes[1]);
        await Send(Math.Min(options.Heap, 2_500), _ => Overwrite, _ => { });
        await Start([_nodes[1]]);
    }

    private async Task Start(string[] nodes)
    {
        await formation.StartNodes(nodes);
        await formation.Until(
            nodes[0],
            cluster =>
                cluster.AllAreMembers()
                && cluster.AllServe(_nodes.Length)
                && Enumerable
                    .Range(0, options.Partitions)
                    .All(p => _nodes.All(node => cluster.Reported(node, p) is "primary" or "standby")),
            "all replicas are in sync",
            Incident.Timeout * Math.Max(1, options.Heap / 1024)
        );
    }

    /// <summary>Through both data nodes in turn, so that each has to take in the partitions that the other leads.</summary>
    private async Task Export()
    {
        using var http = new HttpClient { Timeout = Timeout.InfiniteTimeSpan };
        foreach (var node in _nodes)
        {
            await using var body = await http.GetStreamAsync($"{formation.Node(node).Http}/state/export?linked=true");
            using var lines = new StreamReader(body);
            var (count, sum) = (0L, 0L);
            while (await lines.ReadLineAsync() is { } line)
            {
                foreach (var match in Element.EnumerateMatches(line))
                {
                    var batch = line.AsSpan(match.Index + 1, match.Length - 2);
                    (count, sum) = (count + 1, sum + long.Parse(batch, CultureInfo.InvariantCulture));
                }
            }

            var expected = _batches.Sum(batch => (long)batch) * FillType.ElementsPerBatch;
            Expect((count, sum) == (Elements, expected), $"the export from {node} has {count} of {Elements} elements");
        }
    }

    /// <summary>The node that was wiped serves it, so this also checks what that node has received.</summary>
    private async Task Drain()
    {
        await formation.StopNode(_nodes[1]);
        var removed = 0L;
        await Send(
            _batches.Count,
            i => type.Remove(KeyOf(_batches[i]), _batches[i], ElementsOf(_batches[i])),
            reply => removed += type.Removed(reply)
        );
        Expect(removed == Elements, $"{removed} of {Elements} elements were drained");
        await formation.StartNode(_nodes[1]);
        await Incident.AwaitHealthy(formation, options.Partitions);
    }

    private async Task Send(int count, Func<int, string[]> command, Action<string?[]> replied)
    {
        using var redis = await Connect();
        foreach (var some in Enumerable.Range(0, count).Chunk(Pipelined))
        {
            await redis.SendAsync(some.Select(command));
            foreach (var _ in some)
                replied(await redis.ReadValues().WaitAsync(Incident.Timeout));
        }
    }

    private Task<RedisConversation> Connect() => RedisPort.Open(formation.Node(_nodes[0]).Redis);

    private async Task<long> DataBytes()
    {
        var metrics = await formation.Http.GetStringAsync($"{formation.Node(_nodes[0]).Http}/metrics");
        return StoreBytes
            .Matches(metrics)
            .Sum(m => (long)double.Parse(m.Groups[1].Value, CultureInfo.InvariantCulture));
    }

    [GeneratedRegex("#[0-9]+#")]
    private static partial Regex Element { get; }

    [GeneratedRegex(@"^failover_store_bytes\S* (\S+)$", RegexOptions.Multiline)]
    private static partial Regex StoreBytes { get; }
}
