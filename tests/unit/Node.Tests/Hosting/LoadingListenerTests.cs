using System.Net;
using System.Net.Sockets;
using Failover.Formation;
using Failover.Node.Hosting;
using Failover.Node.Tests.Configuration;
using Failover.Storage;
using Failover.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Hosting;

public sealed class LoadingListenerTests : IDisposable
{
    private static readonly Uri Health = new("/health", UriKind.Relative);

    private readonly HttpClient _http = new() { BaseAddress = new($"http://127.0.0.1:{FreePort.Take()}") };

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task A_loading_node_is_alive_and_shows_its_progress_and_then_frees_its_port()
    {
        await using (await Listen())
        {
            using var health = await _http.GetAsync(Health);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, health.StatusCode);
            Assert.Contains(
                "is loading its data: 25% of 4 MiB",
                await health.Content.ReadAsStringAsync(),
                StringComparison.Ordinal
            );
        }

        Assert.False(await IsAlive());
    }

    [Fact]
    public async Task A_proxy_can_ask_for_a_status_that_is_safe_to_retry()
    {
        _http.DefaultRequestHeaders.Add("Failover-Loading-Status", "502");
        await using var listener = await Listen();

        using var response = await _http.GetAsync(Health);

        Assert.Equal(HttpStatusCode.BadGateway, response.StatusCode);
        Assert.Equal(["true"], response.Headers.GetValues("Failover-Loading"));
    }

    [Fact]
    public async Task Requests_at_the_end_of_loading_get_a_status_that_clients_retry()
    {
        for (var round = 0; round < 30; round++)
        {
            var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            Task clients;
            await using (await Listen())
            {
                clients = Task.WhenAll(Enumerable.Range(0, 32).Select(_ => AskUntilClosed(answered)));
                await Task.WhenAny(answered.Task, clients);
            }

            await clients;
        }
    }

    private async Task AskUntilClosed(TaskCompletionSource answered)
    {
        try
        {
            while (true)
            {
                using var response = await _http.GetAsync(Health);
                Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
                answered.TrySetResult();
            }
        }
        catch (Exception closed) when (closed is HttpRequestException or SocketException)
        {
            // Clients retry this too.
        }
    }

    private async Task<LoadingListener> Listen()
    {
        var (defaults, time) = (SettingsTests.Read([]), new FakeTimeProvider());
        var settings = defaults with
        {
            Http = defaults.Http with { Host = "127.0.0.1", Port = _http.BaseAddress!.Port },
        };
        var address = new HttpAddress(
            settings,
            new(),
            new(),
            new ConfigurationManager(),
            time,
            NullLogger<HttpAddress>.Instance
        );
        var progress = new LoadProgress(settings.Memory);
        progress.Expect(4 << 20);
        progress.Advance(1 << 20);
        var listener = new LoadingListener(settings, address, progress, time, NullLogger.Instance);
        time.Advance(TimeSpan.FromSeconds(1));
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (!await IsAlive())
            await Task.Delay(10, timeout.Token);
        return listener;
    }

    private async Task<bool> IsAlive()
    {
        try
        {
            var answer = await _http.GetStringAsync(new Uri("/liveness", UriKind.Relative));
            return answer.Contains("alive", StringComparison.Ordinal);
        }
        catch (HttpRequestException refused) when (refused.StatusCode is null)
        {
            return false;
        }
    }
}
