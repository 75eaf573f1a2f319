using Failover.Client.Api;
using Failover.Client.Load;

namespace Failover.Client.Tests.Load;

public sealed class LoadGeneratorTests
{
    [Fact]
    public async Task Every_client_is_a_session_whose_numbers_count_up()
    {
        var (load, requests) = await RunAsync(LoadMode.Write, """{"version":1,"epoch":1}""", enough: 300);

        var sessions = requests.GroupBy(request => request["Failover-Client"]).ToArray();
        Assert.Equal(3, sessions.Length);
        Assert.All(sessions, session =>
            Assert.Equal(
                Enumerable.Range(1, session.Count()).Select(number => $"{number}"),
                session.Select(request => request["Failover-Request"])
            )
        );
        Assert.Equal("""{"value":"xxxxxxxxxx"}""", requests[0].Body);
        Assert.InRange(load.Writes, 297, requests.Count);
        Assert.Equal(load.Writes, load.Latency.TotalCount);
    }

    [Fact]
    public async Task Refused_requests_are_counted_by_their_reasons()
    {
        var (load, _) = await RunAsync(LoadMode.Write, FakeAnswer.Problem(413, "too large", "limit"), enough: 20);

        Assert.Equal(["too large"], load.Errors.Keys);
        Assert.Equal(0, load.Writes);
    }

    [Fact]
    public async Task Reads_find_what_was_written_before_and_nothing_is_left_behind()
    {
        var (load, requests) = await RunAsync(LoadMode.Read, """{"version":1,"epoch":1}""", enough: 150);

        Assert.Equal(100, Targets("PUT").Count);
        Assert.Equal(Targets("PUT"), Targets("DELETE"));
        Assert.Equal((0, TimeSpan.Zero), (load.Writes, load.MaxWriteGap));

        SortedSet<string> Targets(string method) =>
            [.. requests.Where(request => request.Method == method).Select(request => request.Target)];
    }

    [Fact]
    public async Task The_command_prints_a_line_for_each_figure()
    {
        await using var node = await FakeNode.StartAsync(request =>
            request.Target == "/cluster"
                ? """{"version":1,"paused":false,"nodes":[],"partitions":[]}"""
                : """{"version":1,"epoch":1}"""
        );

        var run = await CommandRun.AgainstAsync(node, "bench", "--seconds", "1", "--clients", "2");

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Equal(
            ["mode", "clients", "size", "seconds", "operationsPerSecond", "writes", "reads", "errors"],
            run.Out.Split('\n').Select(line => line.Split(' ')[0]).Take(8)
        );
        Assert.Matches("\np99.9 +[0-9.]+\n", run.Out);
    }

    private static async Task<(LoadGenerator Load, IReadOnlyList<FakeRequest> Requests)> RunAsync(
        LoadMode mode,
        FakeAnswer answer,
        int enough
    )
    {
        using var end = new CancellationTokenSource();
        var count = 0;
        await using var node = await FakeNode.StartAsync(_ =>
        {
            if (Interlocked.Increment(ref count) == enough)
                end.Cancel();
            return answer;
        });
        using var client = new FormationClient([node.Endpoint]);
        var load = new LoadGenerator(client, new(3, TimeSpan.FromHours(1), 10, mode), TimeProvider.System);
        await load.RunAsync(end.Token);
        if (mode == LoadMode.Read)
            await load.CleanUpAsync(default);
        return (load, node.Requests);
    }
}
