using Failover.Node.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Failover.Node.Tests.Http;

public sealed class EventStreamTests : HttpTests
{
    private static readonly DateTimeOffset At = new(2026, 11, 20, 10, 0, 0, 5, TimeSpan.Zero);

    private protected override void Configure(IServiceCollection services) =>
        services.AddSingleton(new EventStreamOptions(MaxReaders: 2, Backlog: 2));

    [Fact]
    public async Task Events_arrive_as_they_happen_at_every_reader()
    {
        using var stream = await Follow();
        using var other = await Follow();

        Service.Raise(Event("view", "epoch 4:\napp2 is \"primary\""));

        var lines = await Lines(stream, 3);
        Assert.Equal("event: view", lines[0]);
        Assert.Equal(
            """data: {"at":"2026-11-20T10:00:00.005Z","kind":"view","node":"app1","message":"epoch 4:\napp2 is \"primary\""}""",
            lines[1]
        );
        Assert.Equal(lines, await Lines(other, 3));

        Service.Raise(Event("role", "second"));

        Assert.Equal("event: role", (await Lines(stream, 3))[0]);
    }

    [Fact]
    public async Task A_slow_reader_loses_the_oldest_and_is_told_how_many()
    {
        Service.Backlog = [.. Enumerable.Range(1, 5).Select(n => Event("view", $"number {n}"))];

        using var stream = await Follow();

        var lines = await Lines(stream, 9);
        Assert.Equal(["event: dropped", """data: {"count":3}""", ""], lines[..3]);
        Assert.Contains("number 4", lines[4], StringComparison.Ordinal);
        Assert.Contains("number 5", lines[7], StringComparison.Ordinal);
        Assert.Contains("failover_event_stream_dropped_total 3", await Body("/metrics"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stream_ends_in_good_order_when_the_node_stops()
    {
        using var stream = await Follow();

        await App.StopAsync();

        Assert.Null(await stream.ReadLineAsync());
        Assert.Equal(0, Service.Observers);
    }

    [Fact]
    public async Task There_are_only_so_many_readers()
    {
        using var first = await Follow();
        using var second = await Follow();

        await IsProblem(await Get("/events"), 503, "too-many-readers");
    }

    [Fact]
    public async Task A_key_is_told_as_it_is_and_with_each_change()
    {
        Service.Put("color", "\"green\"");
        using var stream = await Follow("/events?key=color");
        Assert.Equal("""data: {"key":"color","value":"green","version":1}""", (await Next(stream))[1]);

        Service.Put("shape", "1");
        Service.Put("color", "[1]");
        Assert.Equal("""data: {"key":"color","value":[1],"version":3}""", (await Next(stream))[1]);

        using var missing = await Follow("/events?key=gone");
        Assert.Equal("""data: {"key":"gone","value":null,"version":0}""", (await Next(missing))[1]);
    }

    [Fact]
    public async Task All_keys_that_begin_alike_are_told_and_each_change_of_one()
    {
        Service.Put("a/1", "1");
        Service.Put("b/1", "1");
        Service.Put("db1\u001fa/1", "1");
        using var stream = await Follow("/events?prefix=a/");
        Assert.Equal("""data: {"key":"a/1","value":1,"version":1}""", (await Next(stream))[1]);
        Assert.Equal("event: complete", (await Next(stream))[0]);

        Service.Put("b/2", "1");
        Service.Put("a/2", "2");
        Assert.Equal("""data: {"key":"a/2","value":2,"version":5}""", (await Next(stream))[1]);

        await Client.DeleteAsync("/kv-store/v1/kv/a%2F1");
        Assert.Equal("""data: {"key":"a/1","value":null,"version":0}""", (await Next(stream))[1]);
    }

    [Fact]
    public async Task A_watch_resumes_after_its_last_event_id()
    {
        using var first = await Follow("/events?prefix=");
        Client.DefaultRequestHeaders.Add("Last-Event-ID", (await Next(first))[2]["id: ".Length..]);
        Service.Put("k", "[1,\n2]");
        await Client.DeleteAsync("/kv-store/v1/kv/k");

        using var second = await Follow("/events?prefix=&progress=60");

        Assert.Equal("event: progress", (await Next(second))[0]);
        Assert.Equal("""data: {"key":"k","value":[1, 2],"version":1}""", (await Next(second))[1]);
        Assert.Equal("""data: {"key":"k","value":null,"version":0}""", (await Next(second))[1]);
    }

    [Fact]
    public async Task A_notice_has_no_line_that_released_clients_take_for_a_key()
    {
        using var stream = await Follow("/events?prefix=");
        await Next(stream);

        Service.Feed.Faults = ["cut off"];

        Assert.Equal(["event: unavailable", """data:{"detail":"cut off"}"""], await Next(stream));
    }

    [Fact]
    public async Task A_malformed_watch_is_refused()
    {
        await IsProblem(
            await Get("/events?key=k", ("Last-Event-ID", "00000000-1:99999999999999999999")),
            400,
            "bad-header"
        );
        await IsProblem(await Get("/events?key=k&progress=0"), 400, "bad-query");
    }

    private static async Task<List<string>> Next(StreamReader stream)
    {
        List<string> lines = [];
        while (await stream.ReadLineAsync() is { Length: > 0 } line)
            lines.Add(line);
        return lines;
    }

    /// <summary>A reader that has had the stream's first lines, and so misses nothing from now on.</summary>
    private async Task<StreamReader> Follow(string address = "/events")
    {
        var reader = await Open(Client, address);
        Assert.Equal(["retry: 1000", ""], await Lines(reader, 2));
        return reader;
    }

    internal static async Task<StreamReader> Open(HttpClient client, string address = "/events")
    {
        var answer = await client.GetAsync(
            new Uri(address, UriKind.Relative),
            HttpCompletionOption.ResponseHeadersRead
        );
        Assert.Equal("text/event-stream", answer.Content.Headers.ContentType!.ToString());
        return new StreamReader(await answer.Content.ReadAsStreamAsync());
    }

    internal static async Task<string[]> Lines(StreamReader stream, int count)
    {
        var lines = new string[count];
        for (var i = 0; i < count; i++)
            lines[i] = await stream.ReadLineAsync() ?? throw new EndOfStreamException();
        return lines;
    }

    private static NodeEvent Event(string kind, string message) => new(kind, At, new NodeId("app1"), message);
}

public sealed class EventHeartbeatTests : HttpTests
{
    private protected override void Configure(IServiceCollection services) =>
        services.AddSingleton(new EventStreamOptions(HeartbeatMs: 5));

    [Fact]
    public async Task A_comment_keeps_an_idle_stream_alive()
    {
        using var stream = await EventStreamTests.Open(Client);

        Assert.Equal(["retry: 1000", "", ": still here", "", ": still here"], await EventStreamTests.Lines(stream, 5));
    }
}
