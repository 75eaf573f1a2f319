using System.Diagnostics;
using System.Reflection;
using Npgsql;
using Xunit.Sdk;

namespace Failover.Logs.Tests;

/// <summary>
/// A PostgreSQL on a free port for all tests that need one, with its data in a temporary directory. Where it is not installed,
/// there is none.
/// </summary>
[CollectionDefinition(nameof(PostgresServer))]
public sealed class PostgresServer : ICollectionFixture<PostgresServer>, IAsyncLifetime
{
    /// <summary>Debian has a folder for each version.</summary>
    private static readonly string? Programs = Directory.Exists("/usr/lib/postgresql")
        ? Directory.GetDirectories("/usr/lib/postgresql").Select(version => Path.Combine(version, "bin")).Max()
        : null;

    private readonly string _directory = Directory.CreateTempSubdirectory("failover-postgres-").FullName;
    private readonly int _port = FreePort.Take();

    public static bool IsInstalled => Programs is not null;

    private string ConnectionString => $"Host=127.0.0.1;Port={_port};Username=postgres;Database=";

    public async Task InitializeAsync()
    {
        if (!IsInstalled)
            return;
        // It refuses to run as root. Debian's package has made a user for it.
        if (Environment.IsPrivilegedProcess)
            await Run("chown", "postgres", _directory);
        await Control("initdb", "-U", "postgres", "-A", "trust", "--no-sync");
        await Go();
    }

    /// <summary>As Npgsql names it among several hosts.</summary>
    public string Host => $"127.0.0.1:{_port}";

    /// <returns>The connection string of an empty database.</returns>
    public async Task<string> NewDatabase(string encoding = "UTF8")
    {
        var name = $"test_{Guid.NewGuid():N}";
        await Do("postgres", $"create database {name} encoding '{encoding}' locale 'C' template template0");
        return ConnectionString + name;
    }

    /// <summary>Does something as the administrator, also in a database that is read-only for all others.</summary>
    public async Task Do(string database, string sql)
    {
        const string canWrite = "Pooling=false;Options=-c default_transaction_read_only=off";
        await using var source = NpgsqlDataSource.Create($"{ConnectionString}{database};{canWrite}");
        await using var command = source.CreateCommand(sql);
        await command.ExecuteNonQueryAsync();
    }

    /// <summary>Starts it (again).</summary>
    public Task Go() =>
        Control(
            "pg_ctl",
            "start",
            "-w",
            "-l",
            $"{_directory}/log",
            "-o",
            $"-p {_port} -c listen_addresses=127.0.0.1 -k {_directory}"
        );

    /// <summary>As a crash would: nothing is finished first.</summary>
    public Task Crash() => Control("pg_ctl", "stop", "-w", "-m", "immediate");

    public async Task DisposeAsync()
    {
        if (IsInstalled)
            await Crash();
        Directory.Delete(_directory, recursive: true);
    }

    private Task Control(string program, params string[] arguments)
    {
        string[] command = [Path.Combine(Programs!, program), "-D", Path.Combine(_directory, "data"), .. arguments];
        return Environment.IsPrivilegedProcess
            ? Run("runuser", ["-u", "postgres", "--", .. command])
            : Run(command[0], command[1..]);
    }

    private static async Task Run(string program, params string[] arguments)
    {
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments)
            {
                WorkingDirectory = "/",
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        var said = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
            throw new InvalidOperationException($"{program} {string.Join(' ', arguments)}: {string.Concat(said)}");
    }
}

/// <summary>The same test with PostgreSQL; it is skipped, and says why, where there is none.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class InPostgresAttribute : DataAttribute
{
    /// <param name="kinds">The test's argument, for each of its runs.</param>
    public InPostgresAttribute(params string[] kinds)
    {
        Kinds = kinds is [] ? ["PostgreSQL"] : kinds;
        Skip = PostgresServer.IsInstalled ? null! : "NOT RUN: this test needs PostgreSQL (apt-get install postgresql)";
    }

    public string[] Kinds { get; }

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => Kinds.Select(kind => new object[] { kind });
}
