using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Failover.Redis.Tests;

/// <summary>Redis itself, as it is installed on this machine, in a process of its own.</summary>
internal sealed class RealRedis : IDisposable
{
    /// <summary>Replies differ between versions, and nodes follow 7.2. <c>.ci/run</c> installs it here.</summary>
    private static readonly string Program = Environment.GetEnvironmentVariable("REDIS_SERVER")
        ?? Path.Combine(
            Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData),
            "failover/redis-7.2/bin/redis-server"
        );

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("redis-");
    private readonly Process _server;

    public RealRedis()
    {
        // Hashes keep their order, and scans have one page, only while the values are small.
        string[] settings =
        [
            "--port 0",
            $"--unixsocket {Socket}",
            "--save \"\"",
            $"--dir {_directory}",
            "--hash-max-listpack-entries 100000",
            "--hash-max-listpack-value 100000",
            "--set-max-listpack-value 100000",
            "--zset-max-listpack-value 100000",
            // Redis trims approximately by whole nodes.
            "--stream-node-max-entries 1",
        ];
        _server = Process.Start(
            new ProcessStartInfo(Program, string.Join(' ', settings)) { RedirectStandardOutput = true }
        )!;
        while (
            _server.StandardOutput.ReadLine()?.Contains("ready to accept", StringComparison.OrdinalIgnoreCase) == false
        ) { }
    }

    public static bool IsInstalled => File.Exists(Program);

    public UnixDomainSocketEndPoint Address => new(Socket);

    private string Socket => Path.Combine(_directory.FullName, "redis.sock");

    public void Dispose()
    {
        _server.Kill();
        _server.WaitForExit();
        _server.Dispose();
        _directory.Delete(recursive: true);
    }
}

/// <summary>A test that needs Redis itself.</summary>
internal sealed class RealRedisTheoryAttribute : TheoryAttribute
{
    public RealRedisTheoryAttribute(
        [CallerFilePath] string? sourceFilePath = null,
        [CallerLineNumber] int sourceLineNumber = -1
    )
        : base(sourceFilePath, sourceLineNumber)
    {
        if (!RealRedis.IsInstalled)
            Skip = "Redis 7.2 is not installed: see docs/develop/redis.md";
    }
}
