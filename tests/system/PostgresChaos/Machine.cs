using System.Globalization;
using Npgsql;

namespace Failover.PostgresChaos;

/// <summary>A node, its handlers and its PostgreSQL server. All machines share this host, and the directory <paramref name="folder"/>.</summary>
internal sealed class Machine(string folder, string name, int port)
{
    private const string Postgres = "postgres";

    public string Name => name;

    public int Port => port;

    public string Data => $"{folder}/{name}";

    public PostgresInstance Server { get; } = new(folder, name, port);

    /// <summary>The session's errors are not logged, because standbys refuse many writes a second.</summary>
    private string ConnectionString =>
        $"Host={folder};Port={port};Username={Postgres};Pooling=false;Timeout=5;Options=-c log_min_messages=panic";

    public NpgsqlConnection NewConnection() => new(ConnectionString);

    /// <returns>The first column of the first row, if there is one.</returns>
    /// <exception cref="NpgsqlException">The server refused, or did not respond.</exception>
    public async Task<T?> Query<T>(string sql, params object[] parameters)
    {
        await using var connection = NewConnection();
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection) { CommandTimeout = 20 };
        foreach (var parameter in parameters)
            command.Parameters.AddWithValue(parameter);
        return await command.ExecuteScalarAsync() is T value ? value : default;
    }

    /// <summary>Sets the password that this machine presents to the primary from its next connection on.</summary>
    public void SetPassword(string password) => File.WriteAllText($"{Data}.pgpass", $"*:*:*:failover:{password}\n");

    public void BreakReplication()
    {
        SetPassword("outdated");
        Disconnect();
    }

    /// <summary>Ends the WAL receiver, also a frozen one, without a crash of the server.</summary>
    public void Disconnect()
    {
        Signal(Parts.WalReceiver, ProcessSignal.Terminate);
        Thaw();
    }

    public void Freeze(Parts parts) => Signal(parts, ProcessSignal.Freeze);

    public void Thaw() => Signal(Parts.All, ProcessSignal.Thaw);

    /// <summary>Freezes them first, so that none can react to the exit of another.</summary>
    public Task Kill(Parts parts)
    {
        Freeze(parts);
        return Task.WhenAll(Signal(parts, ProcessSignal.Kill).Select(pid => ProcessExit.Wait(pid)));
    }

    public IEnumerable<int> Processes(Parts parts) =>
        Directory
            .GetDirectories("/proc")
            .Select(path => int.TryParse(Path.GetFileName(path), CultureInfo.InvariantCulture, out var pid) ? pid : 0)
            .Where(pid => pid > 0 && (PartOf(pid) & parts) != Parts.None);

    /// <summary>Repeats until it finds no new process, because they fork.</summary>
    private HashSet<int> Signal(Parts parts, Action<int> send)
    {
        HashSet<int> signalled = [];
        while (Processes(parts).Where(signalled.Add).ToArray() is [_, ..] found)
        {
            foreach (var pid in found)
            {
                try
                {
                    send(pid);
                }
                catch (InvalidOperationException) when (!ProcessExit.IsRunning(pid))
                {
                    // It has just exited.
                }
            }
        }

        return signalled;
    }

    /// <summary>Every test involves <c>folder</c>, so no process of another run matches.</summary>
    private Parts PartOf(int pid)
    {
        try
        {
            var command = File.ReadAllText($"/proc/{pid}/cmdline");
            // A server's processes overwrite their environment with their title.
            if (new FileInfo($"/proc/{pid}/cwd").LinkTarget?.StartsWith(Data, StringComparison.Ordinal) == true)
                return command.Contains("walreceiver", StringComparison.Ordinal)
                    ? Parts.WalReceiver
                    : Parts.RestOfServer;

            var arguments = command.Split('\0');
            if (arguments.Contains($"failover.node={name}") && command.Contains($"{folder}/", StringComparison.Ordinal))
                return Parts.Node;

            var environment = File.ReadAllText($"/proc/{pid}/environ").Split('\0');
            return
                environment.Contains($"FAILOVER_NODE={name}")
                && arguments.Concat(environment).Contains($"HOME={folder}")
                ? Parts.Handlers
                : Parts.None;
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return Parts.None;
        }
    }
}
