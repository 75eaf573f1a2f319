using System.Text.Json;
using Failover.Core.Memory;
using Failover.Core.Store;
using Failover.Node.Http;
using Failover.Node.Tests.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Failover.Node.Tests.Http;

public sealed class ExportTests : IAsyncLifetime
{
    private readonly FakeService _service = new();
    private readonly Failover.Formation.TemporaryDirectory _directory = new();
    private readonly NodeMemory _memory = new(new MemoryBudget(384 << 20));
    private WebApplication _app = null!;

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder
            .Services.AddSingleton(SettingsTests.Read([]) with { DataDirectory = _directory.Path })
            .AddSingleton(_memory)
            .AddSingleton<LargeResponses>()
            .AddSingleton<INodeService>(_service);
        _app = builder.Build();
        _app.MapExport();
        await _app.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task Partitions_that_do_not_fit_into_memory_together_are_exported_the_same()
    {
        _service.Partitions = [.. Enumerable.Range(0, 3).Select(Partition)];
        using var http = new HttpClient();
        var url = new Uri($"{_app.Urls.Single()}/state/export?linked=true");
        var whole = await http.GetStringAsync(url);

        _service.SnapshotGroups = [new([new(0), new(1)], 1), new([new(2)], 1)];

        Assert.Equal(whole, await http.GetStringAsync(url));
        Assert.Contains("\"rest\":", whole, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(_directory.Path));

        static StoredMap Partition(int number) =>
            StoredMap.Empty.With(
                from i in Enumerable.Range(0, 100)
                let ttl = TimeSpan.FromSeconds(i > 50 + number ? 9 : 0)
                select KeyValuePair.Create(new Bytes($"{i:00}-{number}"), new StoredValue("1", i + 1, ttl))
            );
    }

    [Fact]
    public async Task On_a_full_node_an_export_waits_for_a_checkpoint_and_then_holds_no_memory_for_its_client()
    {
        const long Data = 190 << 20;
        var value = $"\"{new string('x', 1 << 20)}\"";
        // More than the sockets can buffer.
        for (var i = 0; i < 32; i++)
            _service.Put($"{i}", value);
        _service.SnapshotGroups = [new([new(0)], Data)];
        _memory.Add(MemoryUse.Data, Data);
        _memory.Reserve(Data);
        using var http = new HttpClient();

        using var response = await http.GetAsync(
            new Uri($"{_app.Urls.Single()}/state/export"),
            HttpCompletionOption.ResponseHeadersRead
        );
        Assert.Equal(Data, _memory.Reserved);
        _service.Put("!written while it waited", "1");
        _memory.Reserve(-Data);

        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());
        Assert.Contains("while it waited", await lines.ReadLineAsync(), StringComparison.Ordinal);
        Assert.Equal(0, _memory.Reserved);
        Assert.Equal(32, (await lines.ReadToEndAsync()).Count('\n'.Equals));
    }

    [Fact]
    public async Task Each_key_is_a_line_with_its_value_as_it_was_written_and_its_time_to_live()
    {
        _service.Put("b", "2.50");
        _service.Put("ä\n", "{\"x\":[null]}");
        await _service.Write(
            new Command.Put("a", "\"+\"", Ttl: TimeSpan.FromSeconds(1.5)),
            null,
            default,
            CancellationToken.None
        );

        Assert.Equal(
            """
            {"key":"a","value":"+","version":3,"ttl":1.5}
            {"key":"b","value":2.50,"version":1}
            {"key":"ä\n","value":{"x":[null]},"version":2}

            """,
            await Export()
        );
    }

    [Fact]
    public async Task A_key_that_is_no_text_has_a_name()
    {
        await _service.Write(new Command.Put(new Bytes((byte[])[0xAC, 0xED]), "1"), null, default, default);

        Assert.Equal("{\"key\":\"\\u001Fbase64 rO0=\",\"value\":1,\"version\":1}\n", await Export());
    }

    [Fact]
    public async Task A_large_map_comes_whole_and_an_empty_one_is_nothing()
    {
        Assert.Empty(await Export());
        for (var i = 0; i < 20_000; i++)
            _service.Put($"key{i:00000}", $"{i}");

        var lines = (await Export()).TrimEnd().Split('\n');

        Assert.Equal(20_000, lines.Length);
        Assert.All(lines.Index(), l =>
            Assert.Equal(l.Index, JsonElement.Parse(l.Item).GetProperty("value").GetInt32())
        );
    }

    private async Task<string> Export()
    {
        using var client = new HttpClient();
        return await client.GetStringAsync(new Uri($"{_app.Urls.Single()}/state/export"));
    }
}
