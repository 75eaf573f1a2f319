using System.Runtime.Versioning;

namespace Failover.Client.Tests.Commands;

public sealed class GateCommandTests
{
    private static readonly FakeAnswer Standby = FakeAnswer.Problem(503, "app1 is standby", "not-primary");

    [Theory]
    [InlineData("/primary")]
    [InlineData("/readiness", "--site")]
    public async Task It_opens_when_the_node_is_primary_or_its_site_active_and_not_before(
        string check,
        params string[] options
    )
    {
        var asked = 0;
        await using var node = await FakeNode.StartAsync(_ => ++asked < 3 ? Standby : Primary(2));

        (await CommandRun.OfAsync(["gate", "--endpoint", $"{node.Endpoint}", .. options])).Succeeds("");

        Assert.Equal(3, asked);
        Assert.All(node.Requests, request => Assert.Equal(check, request.Target));
    }

    [Fact]
    public async Task A_command_runs_with_the_epoch_and_is_ended_when_the_node_is_no_longer_primary()
    {
        using var directory = new TemporaryDirectory();
        var began = Path.Combine(directory.Path, "began");
        await using var node = await FakeNode.StartAsync(request =>
            Answer(request, File.Exists(began) ? Standby : Primary(2))
        );
        var script = $"trap 'exit 7' TERM; echo $FAILOVER_NODE $FAILOVER_EPOCH > {began}; while :; do sleep 0.02; done";

        var run = await CommandRun.OfAsync([
            "gate",
            "--endpoint",
            $"{node.Endpoint}",
            "--grace",
            "1",
            "--",
            "sh",
            "-c",
            script,
        ]);

        Assert.Equal((7, "failover: app1 has lost the role: stopping sh\n"), (run.ExitCode, run.Error));
        Assert.Equal("app1 2\n", await File.ReadAllTextAsync(began));
    }

    [Theory]
    [InlineData("wait")]
    // The command has ended, and what it left behind is still the worker.
    [InlineData("exit 0")]
    public async Task A_command_ends_with_all_that_it_has_started(string end)
    {
        using var directory = new TemporaryDirectory();
        var worker = Path.Combine(directory.Path, "worker");
        await using var node = await FakeNode.StartAsync(request =>
            Answer(request, File.Exists(worker) ? Standby : Primary(2), ended: 1)
        );

        // `timeout` makes itself a process group, as shells do with jobs.
        await CommandRun.OfAsync([
            "gate",
            "--endpoint",
            $"{node.Endpoint}",
            "--",
            "sh",
            "-c",
            $"timeout 1000 sleep 1000 & echo $! > {worker}.new; mv {worker}.new {worker}; {end}",
        ]);

        Assert.False(Runs((await File.ReadAllTextAsync(worker)).Trim()));
    }

    [Theory]
    [InlineData(8, "6 7")]
    // The same epoch goes on, and the command may be started again in it.
    [InlineData(7, "6")]
    public async Task It_does_not_wait_when_nothing_of_the_epoch_before_runs_any_more_and_notes_the_same_for_the_next(
        long newest,
        string noted
    )
    {
        await using var node = await FakeNode.StartAsync(request =>
            request.Target == "/cluster"
                ? $$"""{"nodes":[],"partitions":[{"partition":0,"epoch":{{newest}}}]}"""
                : Answer(request, Primary(7), ended: 6)
        );

        (
            await CommandRun.OfAsync(["gate", "--endpoint", $"{node.Endpoint}", "--grace", "3600", "--", "true"])
        ).Succeeds("");

        var notes = node.Requests.Where(request => request.Method == "PUT").Select(request => request.Body);
        Assert.Equal(noted.Split(' ').Select(epoch => $$"""{"value":{{epoch}}}"""), notes);
    }

    [Fact]
    public async Task It_does_not_wait_when_the_node_has_led_for_long()
    {
        var began = DateTimeOffset.UtcNow.AddHours(-2);
        await using var node = await FakeNode.StartAsync(request =>
            request.Target == "/history"
                ? $$"""{"events":[{"version":3,"at":"{{began:O}}","kind":"failover","partition":0,"epoch":7,"reason":"","evidence":[]}]}"""
                : Answer(request, Primary(7))
        );

        (
            await CommandRun.OfAsync(["gate", "--endpoint", $"{node.Endpoint}", "--grace", "3600", "--", "true"])
        ).Succeeds("");
    }

    [Fact]
    public async Task It_says_once_that_something_else_answers()
    {
        var asked = 0;
        await using var other = await FakeNode.StartAsync(_ => ++asked < 6 ? new(404, "<html>") : Primary(2));

        var run = await CommandRun.OfAsync(["gate", "--endpoint", $"{other.Endpoint}"]);

        Assert.Equal(
            (
                0,
                $"failover: waiting for {other.Endpoint.Authority}, which returned HTTP 404 and does not appear to be a node\n"
            ),
            (run.ExitCode, run.Error)
        );
    }

    [Fact]
    public async Task It_says_once_that_the_node_does_not_answer()
    {
        var asked = 0;
        await using var node = await FakeNode.StartAsync(
            (context, _) =>
            {
                if (++asked < 4)
                    context.Abort();
                return Task.FromResult<FakeAnswer>(Primary(2));
            }
        );

        var run = await CommandRun.OfAsync(["gate", "--endpoint", $"{node.Endpoint}"]);

        Assert.Equal(0, run.ExitCode);
        Assert.Matches(
            $@"\A(failover: waiting for {node.Endpoint.Authority}, which is not responding: .+\n)+\z",
            run.Error
        );
        Assert.Distinct(run.Error.Split('\n'));
    }

    [Fact]
    public async Task A_program_that_is_not_there_is_told()
    {
        await using var node = await FakeNode.StartAsync(request => Answer(request, Primary(2), ended: 1));

        var run = await CommandRun.OfAsync(["gate", "--endpoint", $"{node.Endpoint}", "--", "wroker"]);

        Assert.Equal((1, $"{Warning("wroker")}failover: program \"wroker\" not found\n"), (run.ExitCode, run.Error));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [UnsupportedOSPlatform("windows")]
    public async Task A_standby_warns_of_a_program_that_cannot_run_yet_and_starts_it_once_it_can(bool exists)
    {
        using var directory = new TemporaryDirectory();
        var worker = exists ? directory.Write("worker", "") : Path.Combine(directory.Path, "worker");
        var isInstalled = 0;
        await using var node = await FakeNode.StartAsync(request =>
        {
            if (Interlocked.Exchange(ref isInstalled, 1) == 1)
                return Answer(request, Primary(2), ended: 1);
            File.SetUnixFileMode(directory.Write("worker", "exit 7"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
            return Standby;
        });

        var run = await CommandRun.OfAsync(["gate", "--endpoint", $"{node.Endpoint}", "--", worker]);

        Assert.Equal((7, Warning(worker)), (run.ExitCode, run.Error));
    }

    [Theory]
    [InlineData(UnixFileMode.UserRead, 0)]
    [InlineData(UnixFileMode.UserRead | UnixFileMode.UserExecute, 7)]
    [UnsupportedOSPlatform("windows")]
    public async Task A_file_in_the_current_directory_precedes_PATH_only_if_it_is_executable(
        UnixFileMode mode,
        int exitCode
    )
    {
        using var directory = new TemporaryDirectory();
        File.SetUnixFileMode(directory.Write("true", "exit 7"), mode);
        await using var node = await FakeNode.StartAsync(request => Answer(request, Primary(2), ended: 1));

        var run = await CommandRun.OfAsync(["gate", "--endpoint", $"{node.Endpoint}", "--", "true"], directory.Path);

        Assert.Equal((exitCode, ""), (run.ExitCode, run.Error));
    }

    [Fact]
    public async Task It_must_know_which_node_is_meant()
    {
        var run = await CommandRun.OfAsync(["gate", "-e", "127.0.0.1:1", "-e", "127.0.0.1:2"]);

        Assert.Equal(
            (2, "failover: specify exactly one endpoint, this node's: --endpoint URL\n"),
            (run.ExitCode, run.Error)
        );
    }

    private static string Warning(string program) =>
        $"failover: warning: \"{program}\" is missing or not executable; the gate will fail if it still is when this node becomes primary\n";

    private static bool Runs(string pid) => ProcessExit.IsRunning(int.Parse(pid, provider: null));

    /// <param name="ended">The epoch up to which nothing of the command runs any more, as the map says; 0: it does not know the command.</param>
    private static FakeAnswer Answer(FakeRequest request, FakeAnswer role, long ended = 0) =>
        request.Target switch
        {
            "/primary" => role,
            "/cluster" => """{"nodes":[],"partitions":[]}""",
            "/history" => """{"events":[]}""",
            _ when ended > 0 => $$"""{"key":"gate-1","value":{{ended}},"version":5}""",
            _ => FakeAnswer.Problem(404, "no such key", "not-found"),
        };

    private static FakeAnswer Primary(long epoch) => $$"""{"node":"app1","partition":0,"epoch":{{epoch}}}""";
}
