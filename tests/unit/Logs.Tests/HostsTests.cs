using Failover.Logs.Sources;
using Failover.Logs.Stores;

namespace Failover.Logs.Tests;

/// <summary>Two servers, of which one takes writes at a time, as a primary and its standby.</summary>
[Collection(nameof(PostgresServer))]
public sealed class HostsTests(PostgresServer first) : IAsyncLifetime
{
    private readonly PostgresServer _second = new();

    [Theory]
    [InPostgres]
    public async Task Of_several_hosts_the_one_that_takes_writes_gets_the_events_also_after_they_change_places(string _)
    {
        await SetReadOnly(first, true);
        await using var store = new PostgresStore(
            $"Host={first.Host},{_second.Host};Username=postgres;Database=postgres;Target Session Attributes=read-write"
        );
        await store.Begin(1, "app1", default);
        await store.Write(new Batch("0", 1, Events.Of("a")), null, 1, Events.Noon, null, default);

        // Its clients lose their connections, as when a server is demoted.
        await SetReadOnly(_second, true);
        await _second.Crash();
        await _second.Go();
        await SetReadOnly(first, false);
        await Insist(() => store.Begin(2, "app1", default));

        Assert.Equal(2, (await store.Progress(default)).Epoch);
        Assert.Empty((await store.Progress(default)).Positions);
    }

    public async ValueTask InitializeAsync() => await _second.InitializeAsync();

    public async ValueTask DisposeAsync()
    {
        if (PostgresServer.IsInstalled)
            await SetReadOnly(first, false);
        await _second.DisposeAsync();
    }

    private static Task SetReadOnly(PostgresServer server, bool isReadOnly) =>
        server.Do(
            "postgres",
            $"alter database postgres set default_transaction_read_only = {(isReadOnly ? "on" : "off")}"
        );

    /// <summary>As the consumer does.</summary>
    private static async Task Insist(Func<Task> work)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (await Record.ExceptionAsync(work) is { } failure)
        {
            Assert.False(timeout.IsCancellationRequested, $"{failure}");
            await Task.Delay(20, CancellationToken.None);
        }
    }
}
