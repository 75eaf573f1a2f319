using System.Diagnostics;

namespace Failover.Client.Tests;

/// <summary>The <c>./failover</c> script, with shell scripts in place of the SDK and of the program that it builds.</summary>
public sealed class LauncherTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(0, "status: input\n")]
    [InlineData(1, "")]
    public async Task The_build_reports_progress_while_it_runs_and_leaves_input_and_output_to_the_command(
        int exitCode,
        string output
    )
    {
        Script("dotnet", $"cat; echo Core built; until [ -e continue ]; do sleep 0.02; done; exit {exitCode}");
        Script("src/Client/bin/Release/net11.0/failover", "echo \"$1: $(cat)\"");
        File.Copy(Path.Combine(AppContext.BaseDirectory, "launcher"), Path.Combine(_directory.Path, "failover"));
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var launcher = Process.Start(
            new ProcessStartInfo("/bin/sh", ["-c", "echo input | PATH=$PWD:$PATH sh failover status"])
            {
                WorkingDirectory = _directory.Path,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        try
        {
            Assert.StartsWith("Building", await launcher.StandardError.ReadLineAsync(timeout.Token));
            Assert.Equal("Core built", await launcher.StandardError.ReadLineAsync(timeout.Token));
        }
        finally
        {
            _directory.Write("continue", "");
            await launcher.WaitForExitAsync();
        }

        Assert.Equal((exitCode, output), (launcher.ExitCode, await launcher.StandardOutput.ReadToEndAsync()));
    }

    private void Script(string name, string body)
    {
        var file = _directory.Write(name, $"#!/bin/sh\n{body}\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserExecute);
    }
}
