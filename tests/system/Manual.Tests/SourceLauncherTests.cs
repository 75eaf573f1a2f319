using System.Diagnostics;
using System.Runtime.Versioning;

namespace Failover.Manual.Tests;

/// <summary>The script <c>./failover</c>, in a checkout whose <c>dotnet</c> builds until the test lets it finish.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class SourceLauncherTests : IDisposable
{
    private const string Dotnet = """
        #!/bin/sh
        echo "$*" >>builds
        echo started
        read -r _ <finish
        mkdir -p src/Client/bin/Release/net11.0
        ln -sf /bin/echo src/Client/bin/Release/net11.0/failover
        """;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("failover-");

    public SourceLauncherTests()
    {
        _root.CreateSubdirectory("hocon");
        _root.CreateSubdirectory("deploy/handlers");
        File.Copy(Path.Combine(Repository.Root, "failover"), In("failover"));
        File.WriteAllText(In("Directory.Build.props"), "");
        File.WriteAllText(In("dotnet"), Dotnet);
        File.SetUnixFileMode(In("dotnet"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
    }

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData("status", false, 1)]
    [InlineData("--logs", false, 2)]
    [InlineData("status", true, 2)]
    public async Task The_log_pipeline_is_built_only_on_request_or_to_update_an_earlier_build(
        string argument,
        bool wasBuilt,
        int builds
    )
    {
        await File.WriteAllTextAsync(In("finish"), "\n");
        using (var first = Start("up"))
            await first.WaitForExitAsync().WaitAsync(MaxWait);
        if (wasBuilt)
            _root.CreateSubdirectory("src/Logs/bin/Release");

        using var second = Start(argument);
        await second.WaitForExitAsync().WaitAsync(MaxWait);

        Assert.Equal(
            ((string[])["-p:LogPipeline=false", "-p:LogPipeline=true"])[..builds],
            (await File.ReadAllTextAsync(In("builds")))
                .Split()
                .Where(word => word.Contains("LogPipeline=", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task A_second_command_waits_for_the_first_build_and_reuses_it()
    {
        using (var fifo = Process.Start("mkfifo", [In("finish")]))
            await fifo.WaitForExitAsync();

        using var first = Start("one");
        while (await first.StandardError.ReadLineAsync().WaitAsync(MaxWait) is not ("started" or null)) { }
        using var second = Start("two");
        var notice = await second.StandardError.ReadLineAsync().WaitAsync(MaxWait);
        await File.WriteAllTextAsync(In("finish"), "\n");

        Assert.Equal($"Waiting for the build of process {first.Id}.", notice);
        Assert.Equal("one\n", await first.StandardOutput.ReadToEndAsync().WaitAsync(MaxWait));
        Assert.Equal("two\n", await second.StandardOutput.ReadToEndAsync().WaitAsync(MaxWait));
        Assert.Single(await File.ReadAllLinesAsync(In("builds")));
    }

    private string In(string name) => Path.Combine(_root.FullName, name);

    private Process Start(string argument) =>
        Process.Start(
            new ProcessStartInfo(In("failover"), [argument])
            {
                WorkingDirectory = _root.FullName,
                Environment = { ["PATH"] = $"{_root.FullName}:{Environment.GetEnvironmentVariable("PATH")}" },
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
}
