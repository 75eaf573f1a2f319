using System.Diagnostics;
using System.Globalization;

namespace Failover.EndToEnd;

public sealed class ProcessExitTests
{
    [Fact]
    public async Task A_process_has_exited_before_its_parent_reaps_it()
    {
        // cat never reaps the child, and exits when its input is closed.
        using var parent = Process.Start(
            new ProcessStartInfo("sh", ["-c", "sleep 100 & echo $!; exec cat"])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
        await using var input = parent.StandardInput;
        var child = int.Parse((await parent.StandardOutput.ReadLineAsync())!, CultureInfo.InvariantCulture);
        await input.WriteLineAsync("ready");
        Assert.Equal("ready", await parent.StandardOutput.ReadLineAsync());
        await Assert.ThrowsAsync<TimeoutException>(() => ProcessExit.Wait(child, TimeSpan.Zero));

        ProcessSignal.Kill(child);
        await ProcessExit.Wait(child, TimeSpan.FromSeconds(10));

        Assert.True(Directory.Exists($"/proc/{child}"));
    }
}
