using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Failover.EndToEnd;

/// <summary>What users rely on of a running node, with the log pipeline in it. See <see cref="SurfaceList"/>.</summary>
[Trait("Build", "Source")]
public sealed partial class SurfaceTests(SurfaceTests.Running running) : IClassFixture<SurfaceTests.Running>
{
    private readonly LocalFormation _formation = running.Formation;

    public sealed class Running : IAsyncLifetime
    {
        public LocalFormation Formation { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Formation = await LocalFormation.Start("--logs");

        public async ValueTask DisposeAsync() => await Formation.DisposeAsync();
    }

    [Fact]
    public async Task Every_route_keeps_its_name_and_the_fields_of_its_answers()
    {
        var document = await _formation.Http.GetFromJsonAsync<JsonElement>(
            $"{_formation.Nodes[0].Http}/openapi/v1.json"
        );

        SurfaceList.Check("http.txt", new OpenApiDocument(document).Lines());
    }

    [Fact]
    public async Task Every_metric_keeps_its_name_and_its_labels()
    {
        // Some figures begin with the first event that they count.
        using var written = await _formation.Http.PutAsJsonAsync(
            $"{_formation.Nodes[0].Http}/kv-store/v1/kv/color",
            new { value = "green" }
        );
        (await _formation.Run("logs", "post", "hello")).Succeeded();
        (await _formation.Run("switchover")).Succeeded();
        await _formation.Until(Entry, c => c.Epoch() > 1 && c.InSync().Length == 2 && c.Serves(), "in sync", MaxWait);
        // The pipeline looks now and then how much waits.
        await StandardFormation.Until(
            async () =>
                (await _formation.Http.GetStringAsync($"{_formation.Nodes[0].Http}/metrics")).Contains(
                    "\nfailover_logs_waiting ",
                    StringComparison.Ordinal
                ),
            "the pipeline has measured what waits"
        );
        var lines = new HashSet<string>();
        foreach (var node in _formation.Nodes)
        {
            var text = await _formation.Http.GetStringAsync($"{node.Http}/metrics");
            lines.UnionWith(Metric.Matches(text).Select(m => $"{m.Groups["name"]} {m.Groups["type"]}{Labels(m)}"));
        }

        SurfaceList.Check("metrics.txt", lines);
    }

    [Fact]
    public async Task Every_option_of_the_nodes_own_program_keeps_its_name()
    {
        var help = await CommandLine.Run(CommandLine.Node, ["--help"], MaxWait);

        SurfaceList.Check("node-program.txt", NodeOption.Matches(help.Succeeded().Output).Select(m => m.Value));
    }

    [Fact]
    public async Task The_version_is_the_same_wherever_it_is_shown()
    {
        var version = (await CommandLine.Run("--version")).Succeeded().Output.Trim();

        var node = _formation.Nodes[0];
        var metrics = await _formation.Http.GetStringAsync($"{node.Http}/metrics");
        Assert.Contains($"failover_build_info{{version=\"{version}\"", metrics, StringComparison.Ordinal);
        var cluster = await _formation.ClusterFrom(node.Name);
        Assert.All(cluster!.Value.GetProperty("nodes").EnumerateArray(), each =>
            Assert.Equal(version, each.GetProperty("version").GetString())
        );
    }

    [GeneratedRegex(@"--\w+ [A-Z=]+")]
    private static partial Regex NodeOption { get; }

    private static string Labels(Match metric) =>
        string.Concat(Label.Matches(metric.Groups["labels"].Value).Select(label => $" {label.Groups[1]}"));

    /// <summary>A metric's type, and the labels of its first figure.</summary>
    [GeneratedRegex("""^\# TYPE (?<name>\S+) (?<type>\w+)\n[^\s{\#]+(?:\{(?<labels>.*)\})? """, RegexOptions.Multiline)]
    private static partial Regex Metric { get; }

    [GeneratedRegex("""(\w+)="(?:[^"\\]|\\.)*",?""")]
    private static partial Regex Label { get; }
}
