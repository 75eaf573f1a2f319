using System.Text.Json;
using System.Text.RegularExpressions;
using Failover.Testing;

namespace Failover.PostgresChaos;

/// <summary>Three machines under a copy of the shipped handler. The replication role and the nodes' settings come from its README.</summary>
internal sealed partial class Deployment : IAsyncDisposable
{
    /// <summary>As in the README.</summary>
    public const string Password = "SECRET";

    /// <summary>A server's recovery hangs while a file has the name of its data directory and this suffix.</summary>
    public const string SlowRecoverySuffix = ".slow";

    private readonly TemporaryDirectory _folder = new();
    private LocalFormation? _formation;

    public Deployment() =>
        Machines = [.. Enumerable.Range(1, 3).Select(n => new Machine(_folder.Path, $"app{n}", FreePort.Take()))];

    public ImmutableArray<Machine> Machines { get; }

    public LocalFormation Formation => _formation ?? throw new InvalidOperationException("not started");

    [GeneratedRegex(@"^ *failover\.", RegexOptions.Multiline)]
    private static partial Regex SectionPrefix { get; }

    public async Task Start()
    {
        await Run("cp", "-r", Path.Combine(AppContext.BaseDirectory, "deploy", "handlers"), _folder.Path);
        var blocks = (await File.ReadAllTextAsync(_folder["handlers/postgresql/README.md"])).Split("```");
        var first = Machines[0].Server;
        await first.Create();
        await first.Start();
        await first.Execute($"{Block("CREATE ROLE")["sql".Length..]} create table commits (id bigint primary key)");
        await first.Stop();
        await Configure();

        var settings = NodeSettings(Block("failover.application"));
        _formation = await LocalFormation.Start("--monitors", "0", "--empty", "--set", settings);

        string Block(string text) =>
            blocks.Where((_, index) => index % 2 == 1).First(block => block.Contains(text, StringComparison.Ordinal));
    }

    /// <summary>Copies the logs of the servers and the nodes, and the history if a node responds.</summary>
    public async Task KeepLogs(string directory)
    {
        Copy(_folder.Path, "postgresql");
        if (_formation is null)
            return;
        Copy(_formation.Directory, "node");
        foreach (var command in (string[])["status", "history"])
        {
            var shown = await _formation.Run(command, "--timeout", "2");
            await File.WriteAllTextAsync($"{directory}/{command}.txt", shown.Output + shown.Error);
        }

        void Copy(string from, string kind)
        {
            foreach (var log in Directory.GetFiles(from, "*.log"))
                File.Copy(log, $"{directory}/{kind}-{Path.GetFileName(log)}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var machine in Machines)
        {
            await machine.Kill(Parts.Node | Parts.Handlers);
            machine.Thaw();
            try
            {
                // A killed server would leave its shared memory segment behind.
                if (machine.Processes(Parts.Server).Any())
                    await machine.Server.Crash();
            }
            catch (Exception failed) when (failed is InvalidOperationException or TimeoutException)
            {
                // It is in single-user mode, or has just exited.
            }

            await machine.Kill(Parts.All);
        }

        if (_formation is not null)
            await _formation.DisposeAsync();
        _folder.Dispose();
    }

    /// <summary>As on Debian, the configuration lies outside the data directories.</summary>
    private async Task Configure()
    {
        _folder.Write(
            "handlers/postgresql/handler.conf",
            $$"""
            {{await File.ReadAllTextAsync(_folder["handlers/postgresql/handler.conf"])}}
            port_of() { case $1 in {{string.Concat(
                Machines.Select(each => $"{each.Name}) echo {each.Port} ;; ")
            )}}esac; }
            bin={{PostgresInstance.Bin}}
            data={{_folder.Path}}/$FAILOVER_NODE
            config={{_folder["postgresql.conf"]}}
            socket={{_folder.Path}}
            export PGPASSFILE=$data.pgpass

            """
        );
        _folder.Write("pg_hba.conf", "local all postgres trust\nhost all,replication failover samenet scram-sha-256\n");
        _folder.Write(
            "postgresql.conf",
            $"""
            listen_addresses = '127.0.0.1'
            hba_file = '{_folder["pg_hba.conf"]}'
            shared_buffers = 16MB
            dynamic_shared_memory_type = mmap # A killed server leaves nothing in /dev/shm.
            restore_command = 'while [ -e "$PWD{SlowRecoverySuffix}" ]; do sleep 0.1; done; false'

            """
        );
        foreach (var machine in Machines)
        {
            machine.SetPassword(Password);
            await Run("chmod", "600", $"{machine.Data}.pgpass");
        }

        if (Environment.IsPrivilegedProcess)
            await Run("chown", "-R", "postgres", _folder.Path);
    }

    /// <summary>Adapts the README's block to one host: the handlers run from the copy as the server's user, and DNS stays off.</summary>
    private string NodeSettings(string block)
    {
        var asOwner = JsonSerializer.Serialize(Machines[0].Server.AsOwner)[..^1];
        var lines = block
            .Replace("[\"/etc/failover/", $"{asOwner}, \"{_folder.Path}/", StringComparison.Ordinal)
            .Split('\n')
            .Where(line => !line.Contains("failover.dns.", StringComparison.Ordinal));
        return $"failover={{{SectionPrefix.Replace(string.Join('\n', lines), "")}}}";
    }

    private static async Task Run(string program, params string[] arguments) =>
        (await CommandLine.Run(program, arguments, TimeSpan.FromMinutes(1))).Succeeded();
}
