namespace Failover.Formation;

/// <summary>Creates, starts and stops a PostgreSQL on a loopback port.</summary>
/// <param name="folder">Holds its socket, its data directory <paramref name="name"/>, and its log.</param>
/// <param name="environment">Arguments of <c>env</c> for its programs.</param>
public sealed class PostgresInstance(string folder, string name, int port, params string[] environment)
{
    /// <summary>The programs that <c>POSTGRESQL_BIN</c> names, or else Debian's newest. Null if there are none.</summary>
    public static string? Bin { get; } =
        Environment.GetEnvironmentVariable("POSTGRESQL_BIN")
        ?? (
            Directory.Exists("/usr/lib/postgresql")
                ? Directory.GetDirectories("/usr/lib/postgresql").Select(version => Path.Combine(version, "bin")).Max()
                : null
        );

    public int Port => port;

    /// <summary>The beginning of a command that runs as the server's user. PostgreSQL refuses to run as root.</summary>
    public string[] AsOwner =>
        [
            .. Environment.IsPrivilegedProcess
                ? "/usr/bin/setpriv --reuid postgres --regid postgres --init-groups".Split(' ')
                : [],
            .. "/usr/bin/env -C /".Split(' '),
            .. environment,
            $"HOME={folder}",
        ];

    public async Task Create()
    {
        if (Environment.IsPrivilegedProcess)
            await Run(["chown", "postgres", folder]);
        await Control("initdb", "--no-sync", "-U", "postgres", "-A", "trust");
    }

    public Task Start() =>
        Control(
            "pg_ctl",
            "start",
            "-w",
            "-l",
            $"{folder}/{name}.log",
            "-o",
            $"-p {port} -c listen_addresses=127.0.0.1 -k {folder}"
        );

    public Task Stop() => Control("pg_ctl", "stop", "-w");

    /// <summary>Stops it without a checkpoint, so that the next start runs crash recovery.</summary>
    public Task Crash() => Control("pg_ctl", "stop", "-w", "-m", "immediate");

    /// <summary>Runs SQL in a new session of <c>psql</c>.</summary>
    public Task<CommandResult> Execute(string sql) =>
        Run([.. AsOwner, $"{Bin}/psql", "-h", folder, "-p", $"{port}", "-U", "postgres", "-c", sql]);

    private Task<CommandResult> Control(string program, params string[] arguments) =>
        Run([.. AsOwner, $"{Bin}/{program}", "-D", $"{folder}/{name}", .. arguments]);

    private static async Task<CommandResult> Run(string[] command) =>
        (await CommandLine.Run(command[0], command[1..], TimeSpan.FromMinutes(2))).Succeeded();
}
