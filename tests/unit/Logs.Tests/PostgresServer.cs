using System.Reflection;
using Failover.Testing;
using Npgsql;
using Xunit.Sdk;
using Xunit.v3;

namespace Failover.Logs.Tests;

/// <summary>
/// A PostgreSQL on a free port for all tests that need one, with its data in a temporary directory. Where it is not installed,
/// there is none.
/// </summary>
[CollectionDefinition(nameof(PostgresServer))]
public sealed class PostgresServer : ICollectionFixture<PostgresServer>, IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private readonly PostgresInstance _server;

    public PostgresServer() => _server = new PostgresInstance(_directory.Path, "data", FreePort.Take());

    public static bool IsInstalled => PostgresInstance.Bin is not null;

    private string ConnectionString => $"Host=127.0.0.1;Port={_server.Port};Username=postgres;Database=";

    public async ValueTask InitializeAsync()
    {
        if (!IsInstalled)
            return;
        await _server.Create();
        await Go();
    }

    /// <summary>As Npgsql names it among several hosts.</summary>
    public string Host => $"127.0.0.1:{_server.Port}";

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
    public Task Go() => _server.Start();

    /// <summary>As a crash would: nothing is finished first.</summary>
    public Task Crash() => _server.Crash();

    public async ValueTask DisposeAsync()
    {
        if (IsInstalled)
            await Crash();
        _directory.Dispose();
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
        Skip = PostgresServer.IsInstalled ? null : "NOT RUN: this test needs PostgreSQL (apt-get install postgresql)";
    }

    public string[] Kinds { get; }

    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(
        MethodInfo testMethod,
        DisposalTracker disposalTracker
    ) => new([.. Kinds.Select(kind => new TheoryDataRow(kind) { Skip = Skip })]);

    public override bool SupportsDiscoveryEnumeration() => true;
}
