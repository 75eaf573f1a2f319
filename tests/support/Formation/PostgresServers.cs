using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using Failover.Testing;
using Npgsql;

namespace Failover.Formation;

/// <summary>Two PostgreSQL in hard surroundings: they speak German, warn each new session, and their handlers are told of a proxy that is not there.</summary>
public sealed class PostgresServers : HandledServers
{
    public const string Package = "postgresql-15 locales";
    public const string Program = "/usr/lib/postgresql/15/bin/postgres";

    private readonly Dictionary<string, PostgresInstance> _servers;
    private readonly Dictionary<string, NpgsqlDataSource> _clients;
    private readonly byte[] _filler;
    private Process? _bystander;

    /// <param name="bytesPerWrite">The size of the bytes that each write carries besides its number, so that a standby may fall behind.</param>
    public PostgresServers(int bytesPerWrite = 0)
    {
        // Random bytes cannot be compressed.
        _filler = RandomNumberGenerator.GetBytes(bytesPerWrite);
        string[] environment =
        [
            .. "-u LC_ALL -u LANGUAGE -u no_proxy -u NO_PROXY LANG=de_DE.UTF-8".Split(' '),
            $"LOCPATH={Folder}",
            $"http_proxy=http://127.0.0.1:{FreePort.Take()}",
        ];
        _servers = Nodes.ToDictionary(n => n, n => new PostgresInstance(Folder, n, PortOf(n), environment));
        _clients = Nodes.ToDictionary(
            n => n,
            n => NpgsqlDataSource.Create($"Host={Folder};Port={PortOf(n)};Username=postgres;Timeout=10")
        );
    }

    /// <summary>Without the copy that makes the first standby.</summary>
    public override int Copies =>
        Nodes
            .SelectMany(node => File.ReadLines($"{Folder}/{node}.log"))
            .Count(line => line.Contains("copies all data", StringComparison.Ordinal)) - 1;

    private PostgresInstance First => _servers["app1"];

    public override async Task Start()
    {
        await Run("localedef", "-i", "de_DE", "-f", "UTF-8", $"{Folder}/de_DE.UTF-8");
        await First.Create();
        var settings = $"""
            bin={PostgresInstance.Bin}
            data={Folder}/$FAILOVER_NODE
            config=$data/postgresql.conf
            socket={Folder}
            role=failover
            """;
        await Prepare();
        await StartFormation("postgresql", settings, First.AsOwner);
    }

    /// <summary>As after a restart of the machine, another process of the same user has the number that the killed server has left behind.</summary>
    public override async Task BringBack(string node)
    {
        _bystander ??= Process.Start(First.AsOwner[0], [.. First.AsOwner[1..], "sleep", "infinity"]);
        foreach (var file in (string[])[$"{Folder}/{node}/postmaster.pid", $"{Folder}/.s.PGSQL.{PortOf(node)}.lock"])
            await File.WriteAllLinesAsync(file, [$"{_bystander.Id}", .. (await File.ReadAllLinesAsync(file))[1..]]);
        await base.BringBack(node);
        await BothInSync();
        if (_bystander.HasExited)
            throw new InvalidOperationException("the handler has taken another process for its server, and ended it");
    }

    /// <summary>Deletes the write-ahead log of a killed server, so that crash recovery fails.</summary>
    public void LoseWal(string node) => Array.ForEach(Directory.GetFiles($"{Folder}/{node}/pg_wal"), File.Delete);

    /// <summary>Shuts a server down, as an operator would.</summary>
    public Task Stop(string node) => _servers[node].Stop();

    public bool Runs(string node) => File.Exists($"{Folder}/{node}/postmaster.pid");

    public bool HasFormerData(string node) => Directory.Exists($"{Folder}/{node}.former");

    public override async Task Add(string node, int number)
    {
        try
        {
            await using var insert = _clients[node].CreateCommand($"insert into numbers values ({number}, $1)");
            insert.Parameters.AddWithValue(_filler);
            await insert.ExecuteNonQueryAsync();
        }
        catch (NpgsqlException refused)
        {
            throw new IOException(refused.Message, refused);
        }
    }

    public override async Task<IReadOnlyCollection<int>> NumbersAt(string node)
    {
        // It may have been killed since, and the pool does not know.
        _clients[node].Clear();
        await using var select = _clients[node].CreateCommand("select number from numbers");
        await using var rows = await select.ExecuteReaderAsync();
        var numbers = new HashSet<int>();
        while (await rows.ReadAsync())
            numbers.Add(rows.GetInt32(0));
        return numbers;
    }

    /// <summary>The clients are refused many times a second, and each session is warned.</summary>
    protected override bool IsRelevant(string line) =>
        !"Sortierfolge|INSERT|insert into|Datenbanksystem startet|noch keine Verbindungen|Konsistenter Wiederherstellungszustand wurde noch|work_mem"
            .Split('|')
            .Any(line.Contains);

    public override int ServerOf(string node) =>
        int.Parse(File.ReadLines($"{Folder}/{node}/postmaster.pid").First(), CultureInfo.InvariantCulture);

    protected override async Task StopServers()
    {
        _bystander?.Kill();
        await (_bystander?.WaitForExitAsync() ?? Task.CompletedTask);
        foreach (var (node, client) in _clients)
        {
            await client.DisposeAsync();
            // One that was killed cannot be stopped.
            if (File.Exists($"{Folder}/{node}/postmaster.pid") && Directory.Exists($"/proc/{ServerOf(node)}"))
                await _servers[node].Crash();
        }
    }

    /// <summary>The database as its owner has it before there is a handler, and the role from the handler's README.</summary>
    private async Task Prepare()
    {
        var guide = await File.ReadAllTextAsync($"{AppContext.BaseDirectory}/deploy/handlers/postgresql/README.md");
        var role = guide.Split("```sql")[1].Split("```")[0];
        var version = int.Parse(await File.ReadAllTextAsync($"{Folder}/app1/PG_VERSION"), CultureInfo.InvariantCulture);
        // As after an update of the C library. Before version 15 nothing warns of that, but a wrong setting does.
        var warning =
            version >= 15
                ? "update pg_database set datcollversion = '1'"
                : "insert into pg_db_role_setting values (0, 0, '{work_mem=much}')";

        await First.Start();
        await First.Execute($"{role} {warning}; create table numbers (number int, filler bytea)");
        var next = await First.Execute("select 1");
        await First.Stop();
        if (!next.Error.Contains("WARN", StringComparison.Ordinal))
            throw new InvalidOperationException($"a new session is not warned: {next.Error}");
        // Some builds and small images have no translations.
        Kind = $"{version}, {(next.Error.Contains("WARNUNG", StringComparison.Ordinal) ? "German" : "English")}";
    }
}
