using System.Net;
using Failover.Formation;
using Failover.Node.Hosting;
using Failover.Node.Tests.Configuration;
using Failover.Storage;
using Failover.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Hosting;

public sealed class LoadingListenerTests
{
    [Fact]
    public async Task A_loading_node_is_alive_and_shows_its_progress_and_then_frees_its_port()
    {
        var (port, time) = (FreePort.Take(1)[0], new FakeTimeProvider());
        var defaults = SettingsTests.Read([]);
        var settings = defaults with { Http = defaults.Http with { Host = "127.0.0.1", Port = port } };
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
        using var http = new HttpClient { BaseAddress = new($"http://127.0.0.1:{port}") };

        await using (new LoadingListener(settings, address, progress, time, NullLogger.Instance))
        {
            time.Advance(TimeSpan.FromSeconds(1));
            using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
            while (!await IsAlive())
                await Task.Delay(10, patience.Token);

            using var health = await http.GetAsync(new Uri("/health", UriKind.Relative));
            Assert.Equal(HttpStatusCode.ServiceUnavailable, health.StatusCode);
            Assert.Contains(
                "is loading its data: 25% of 4 MiB",
                await health.Content.ReadAsStringAsync(),
                StringComparison.Ordinal
            );
        }

        Assert.False(await IsAlive());

        async Task<bool> IsAlive()
        {
            try
            {
                return (await http.GetStringAsync(new Uri("/liveness", UriKind.Relative))).Contains(
                    "alive",
                    StringComparison.Ordinal
                );
            }
            catch (HttpRequestException refused) when (refused.StatusCode is null)
            {
                return false;
            }
        }
    }
}
