using Failover.Core.Application;
using Failover.Node.Application;
using Failover.Node.Configuration;

namespace Failover.Node.Tests.Application;

/// <summary>Real, short-lived processes.</summary>
public sealed class ExternalCommandTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData("echo fine; exit 0", null)]
    [InlineData("exit 3", "exit 3")]
    [InlineData("echo one; echo two >&2; echo; exit 1", "exit 1: 'two'")]
    [InlineData("printf 'no end of line'; exit 1", "exit 1: 'no end of line'")]
    [InlineData("printf 'a\\033[2Jb\\007'; exit 1", "exit 1: 'a [2Jb'")]
    [InlineData("kill -9 $$", "exit 137")]
    [InlineData("wc -c; exit 5", "exit 5: '0'")]
    [InlineData("echo $FAILOVER_NODE $FAILOVER_ROLE; exit 1", "exit 1: 'app1 primary'")]
    [InlineData("head -c 1000000 /dev/zero | tr '\\0' '\\n'; echo end; exit 1", "exit 1: 'end'")]
    public async Task Any_end_but_exit_code_0_is_told_with_the_last_line_that_was_printed(
        string script,
        string? expected
    ) => Assert.Equal(expected, await Run(Timeout, "sh", "-c", script));

    [Theory]
    [InlineData("echo failover-report: role=stopped; echo failover-report: role=standby; echo done", null, true)]
    [InlineData("echo broken; echo failover-report: role=standby; exit 1", "exit 1: 'broken'", true)]
    [InlineData("echo failover-report: role=master", "invalid report: 'failover-report: role=master'", false)]
    [InlineData("echo role=standby", null, false)]
    public async Task The_last_report_is_read_and_is_not_the_reason(string script, string? failure, bool isStandby)
    {
        var result = await Program(Timeout, "sh", "-c", script).Run(CancellationToken.None);

        Assert.Equal(
            (failure, isStandby ? new HandlerReport(ServerRole.Standby) : null),
            (result.Failure, result.Report)
        );
    }

    [Fact]
    public async Task A_reason_is_cut_to_200_bytes() =>
        Assert.Equal(
            $"exit 1: '{new string('ü', 100)}'",
            await Run(Timeout, "sh", "-c", $"echo {new string('ü', 150)}; exit 1")
        );

    [Fact]
    public async Task Arguments_are_passed_as_they_are() =>
        Assert.Equal(
            "exit 7: '[a b][$HOME][;][ü]'",
            await Run(Timeout, "sh", "-c", "printf '[%s]' \"$@\"; exit 7", "sh", "a b", "$HOME", ";", "ü")
        );

    [Fact]
    public async Task A_run_that_takes_too_long_is_told() =>
        Assert.Equal("timed out after 0.1 s", await Run(TimeSpan.FromSeconds(0.1), "sleep", "1000"));

    [Fact]
    public async Task A_run_is_killed_with_all_that_it_started()
    {
        using var directory = new TemporaryDirectory();
        var pids = directory["pids"];
        using var abort = new CancellationTokenSource();
        // `timeout` makes itself a process group, and belongs to nobody once the inner shell has ended.
        var script =
            $"sh -c 'timeout 1000 sleep 1000 & echo $! > {pids}.new'; echo $$ >> {pids}.new; mv {pids}.new {pids}; sleep 1000";

        var run = Program(Timeout, "sh", "-c", script).Run(abort.Token);
        SpinWait.SpinUntil(() => File.Exists(pids), Timeout);
        await abort.CancelAsync();

        Assert.Equal("terminated because the role was lost", (await run).Failure);
        Assert.All((await File.ReadAllTextAsync(pids)).Trim().Split(), pid =>
            Assert.True(SpinWait.SpinUntil(() => !Runs(pid), Timeout), pid)
        );
    }

    [Fact]
    public async Task Processes_that_a_run_leaves_behind_go_on_and_are_not_waited_for()
    {
        using var directory = new TemporaryDirectory();
        var pid = directory["pid"];

        Assert.Equal(
            "exit 1: 'done'",
            await Run(Timeout, "sh", "-c", $"sleep 1000 & echo $! > {pid}; echo done; exit 1")
        );

        var left = (await File.ReadAllTextAsync(pid)).Trim();
        Assert.True(Runs(left));
        using var process = System.Diagnostics.Process.GetProcessById(int.Parse(left));
        process.Kill();
    }

    [Fact]
    public void A_program_that_is_not_there_is_a_mistake_in_the_settings() =>
        Assert.Equal(
            "failover.health.command: program \"chek-disk\" not found",
            Assert.Throws<SettingsException>(() => Program(Timeout, "chek-disk")).Message
        );

    private static bool Runs(string pid) => ProcessExit.IsRunning(int.Parse(pid, provider: null));

    private static ExternalCommand Program(TimeSpan timeout, params string[] argv) =>
        new("failover.health.command", new NodeId("app1"), [.. argv], timeout);

    private static async Task<string?> Run(TimeSpan timeout, params string[] argv) =>
        (await Program(timeout, argv).Run(CancellationToken.None, ("FAILOVER_ROLE", "primary"))).Failure;
}
