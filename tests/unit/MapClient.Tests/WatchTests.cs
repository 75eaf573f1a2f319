using System.Net;
using System.Text;
using System.Threading.Channels;

namespace Failover.MapClient.Tests;

public sealed class WatchTests : IDisposable
{
    private const string Gap = "event: gap\ndata:{}\nid:\n\n";

    private readonly Nodes _nodes = new();
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromSeconds(30));
    private readonly FailoverClient _client;

    public WatchTests() => _client = new(new FailoverClientOptions { Nodes = ["a", "b", "c"], Handler = _nodes });

    public void Dispose()
    {
        _client.Dispose();
        _nodes.Dispose();
        _timeout.Dispose();
    }

    [Fact]
    public async Task Resumes_after_the_last_whole_event()
    {
        _nodes.Streams(Key("k", 1, "p1") + Key("k", 0, "p2")[..^1], Key("k", 0, "p2") + Key("k", 3, "p3"));

        Assert.Equal([1, null, 3], await Values(3));
        Assert.Equal(["a ", "b p1"], _nodes.Requests.Take(2));
    }

    [Fact]
    public async Task Addresses_that_are_no_nodes_fail_a_new_watch_but_not_one_that_has_run()
    {
        NotFound();
        var wrong = await Assert.ThrowsAsync<MapException>(async () =>
            await _client.WatchPrefixAsync<int>("", _timeout.Token).FirstAsync()
        );
        Assert.Equal("no-node", wrong.Reason);

        _nodes.Streams(Key("k", 1, "p1"));
        NotFound();
        _nodes.Streams(Key("k", 2, "p2"));
        Assert.Equal(2, await _client.WatchPrefixAsync<int>("", _timeout.Token).Take(2).CountAsync());

        void NotFound()
        {
            for (var node = 0; node < 3; node++)
                _nodes.Responds(HttpStatusCode.NotFound, "<html>");
        }
    }

    [Fact]
    public async Task A_key_that_the_node_spells_differently_is_reported_missing()
    {
        _nodes.Streams(Key("canonical", 0, "p1") + Key("canonical", 2, "p2"));

        Assert.Equal([null, 2], await Values(2));
    }

    [Theory]
    [InlineData(Gap)]
    [InlineData("event: unavailable\ndata:{}\n\n")]
    public async Task Leaves_a_node_that_cannot_continue_for_one_that_can(string notice)
    {
        _nodes.Streams(Key("k", 1, "p1"), notice + Key("k", 9, "p9"), Key("k", 2, "p2"));

        Assert.Equal([1, 2], await Values(2));
        Assert.Equal(["a ", "b p1", "c p1"], _nodes.Requests.Take(3));
    }

    [Fact]
    public async Task After_a_gap_yields_only_the_differences_even_if_a_version_was_reused()
    {
        var again = Gap + Key("same", 1) + Key("reused", 3, value: 30) + Complete("p9");
        _nodes.Streams(Key("same", 1) + Key("gone", 2) + Key("reused", 3) + Complete("p3"), again, again, again, again);

        var seen = _client.WatchPrefixAsync<int>("", _timeout.Token).Select(c => $"{c.Key}={c.Value?.Value}");

        Assert.Equal(["same=1", "gone=2", "reused=3", "reused=30", "gone="], await seen.Take(5).ToArrayAsync());
    }

    [Fact]
    public async Task Reports_an_interrupted_listing_as_a_gap()
    {
        _nodes.Streams(Key("k", 1), Complete("p2"));

        var seen = _client.WatchChangesAsync<int>("", null, _timeout.Token).Select(c => $"{c.Kind} {c.Position}");

        Assert.Equal(["Written ", "Gap ", "Complete p2"], await seen.Take(3).ToArrayAsync());
    }

    [Fact]
    public async Task A_wrong_token_fails_the_watch()
    {
        _nodes.Responds(HttpStatusCode.Unauthorized, """{"reason":"unauthorized"}""");

        var refused = await Assert.ThrowsAsync<MapException>(async () =>
            await _client.WatchPrefixAsync<int>("", _timeout.Token).FirstAsync()
        );

        Assert.Equal("unauthorized", refused.Reason);
    }

    [Fact]
    public async Task Polls_a_key_if_every_node_refuses_the_stream()
    {
        for (var node = 0; node < 3; node++)
            _nodes.Responds(HttpStatusCode.ServiceUnavailable, """{"reason":"too-many-readers"}""");
        _nodes.Responds(HttpStatusCode.OK, """{"value":1,"version":1}""");

        Assert.Equal([1], await Values(1));
    }

    private ValueTask<List<int?>> Values(int count) =>
        _client.WatchAsync<int>("k", _timeout.Token).Select(entry => entry?.Value).Take(count).ToListAsync();

    private static string Key(string key, int version, string? id = null, int? value = null) =>
        $"event: key\ndata: {{\"key\":\"{key}\",\"value\":{value ?? version},\"version\":{version}}}\n"
        + (id is null ? "\n" : $"id: {id}\n\n");

    private static string Complete(string id) => $"event: complete\ndata: {{}}\nid: {id}\n\n";

    /// <summary>Gives the prepared responses in order, whichever node is asked.</summary>
    private sealed class Nodes : HttpMessageHandler
    {
        private readonly Channel<HttpResponseMessage> _responses = Channel.CreateUnbounded<HttpResponseMessage>();

        public List<string> Requests { get; } = [];

        public void Streams(params string[] bodies)
        {
            foreach (var body in bodies)
                _responses.Writer.TryWrite(
                    new()
                    {
                        Content = new StringContent(body, Encoding.UTF8, "text/event-stream"),
                        Headers = { { "Failover-Resumable", "true" } },
                    }
                );
        }

        public void Responds(HttpStatusCode status, string body) =>
            _responses.Writer.TryWrite(new(status) { Content = new StringContent(body) });

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
        {
            request.Headers.TryGetValues("Last-Event-ID", out var id);
            Requests.Add($"{request.RequestUri!.Host} {id?.Single()}");
            return _responses.Reader.ReadAsync(cancel).AsTask();
        }
    }
}
