using Failover.Core.Voting;
using Failover.Node.Http;
using Jint;

namespace Failover.Node.Tests.Http;

/// <summary>The dashboard's sentences about the node's own documents, by its own script, without a browser.</summary>
public sealed class DashboardWordsTests : HttpTests
{
    private const string Noon = "2026-11-20T12:00:00.000Z";

    [Fact]
    public async Task All_is_well_in_one_line()
    {
        Assert.Empty(await Findings());
        Assert.Equal(
            "All is well. app1 is primary since 10:00:00, and app2 has a full copy.",
            await Evaluate("allIsWell(cluster, history, now)")
        );
    }

    [Fact]
    public async Task A_dead_node_is_told_with_since_when_and_what_it_means()
    {
        Silence("app2", TimeSpan.FromMinutes(4));

        Assert.Equal(
            ["bad: app2 does not answer since 11:56:00 (4 min): one copy left; the next failure stops writes."],
            await Findings()
        );
        Assert.Equal(
            "does not answer since 11:56:00 (4 min)",
            await Evaluate("stateOf(cluster.nodes[2], cluster, history, now).word")
        );
        Assert.Equal("good", await Evaluate("stateOf(cluster.nodes[1], cluster, history, now).tone"));
    }

    [Fact]
    public async Task Without_a_majority_the_end_of_writes_comes_first()
    {
        Silence("app2", TimeSpan.FromMinutes(4));
        Silence("monitor1", TimeSpan.FromMinutes(2));
        Service.Current = Service.Current with
        {
            Partitions = [Service.Current.Partitions[0] with { Serving = false }],
            Problems = ["1 of 3 voters answers: no write is accepted"],
            Outages =
            [
                new(
                    new(OutageCause.NoMajority, "no majority", "start app2"),
                    [new(0)],
                    new(new DateTimeOffset(2026, 11, 20, 11, 58, 0, TimeSpan.Zero).ToUnixTimeMilliseconds())
                ),
            ],
        };

        var findings = await Findings();

        Assert.Equal("bad: Partition 0: no majority.", findings[0]);
        Assert.Equal(
            "Start app2. Reads and writes have failed since 11:58:00 (2 min).",
            await Evaluate("findings({ cluster, history, samples: [] }, now)[0].hint")
        );
        Assert.Equal(3, findings.Length);
    }

    [Fact]
    public async Task A_heartbeat_that_is_a_little_late_is_no_news()
    {
        Silence("app2", TimeSpan.FromMilliseconds(400));

        Assert.Empty(await Findings());
    }

    [Fact]
    public async Task Addresses_of_the_transport_are_left_out()
    {
        Service.Current = Service.Current with
        {
            Alarms = ["the name app2 is in use by the node at akka.tcp://failover@10.0.0.7:4053"],
        };

        Assert.Equal(["warn: The name app2 is in use by the node at 10.0.0.7:4053."], await Findings());
    }

    [Theory]
    [InlineData("failover", "app1 is silent", "Failover: app1 is silent. app2 took over after 60 ms.")]
    [InlineData("switchover", "app1 is stopping", "Planned: app1 was stopped. app2 took over from app1.")]
    public async Task A_decision_is_told_in_words(string kind, string reason, string expected)
    {
        var decision = Service.Current.History[0] with
        {
            Kind = kind,
            Reason = reason,
            From = new("app1"),
            To = new("app2"),
            PhasesMs = ImmutableDictionary<string, double>.Empty.Add("detected", 40).Add("decided", 20),
        };
        Service.Current = Service.Current with { History = [decision] };

        Assert.Equal(expected, await Evaluate("told(history[0]).text"));
    }

    private void Silence(string name, TimeSpan age)
    {
        var now = Service.Current;
        Service.Current = now with
        {
            Nodes =
            [
                .. now.Nodes.Select(n =>
                    n.Node.Value == name ? n with { Reachability = "unreachable", HeartbeatAge = age } : n
                ),
            ],
        };
    }

    private async Task<string[]> Findings()
    {
        var lines = await Evaluate(
            "findings({ cluster, history, samples: [], gaps: [] }, now).map(f => f.tone + ': ' + f.text).join('\\n')"
        );
        return lines.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    private async Task<string> Evaluate(string expression)
    {
        var script = typeof(DashboardEndpoint).Assembly.GetManifestResourceStream("dashboard/words.js")!;
        using var engine = new Engine(options => options.LocalTimeZone(TimeZoneInfo.Utc));
        return engine
            .Execute(await new StreamReader(script).ReadToEndAsync())
            .Execute($"const now = new Date('{Noon}');")
            .Execute($"const cluster = {await Body("/cluster")}; const history = ({await Body("/history")}).events;")
            .Evaluate(expression)
            .AsString();
    }
}
