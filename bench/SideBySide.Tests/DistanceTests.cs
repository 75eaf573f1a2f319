using System.Diagnostics;
using System.Runtime.CompilerServices;
using Failover.Bench.SideBySide.Contestants;
using Failover.Formation;

namespace Failover.SideBySide.Tests;

[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class DistanceTests
{
    [DelayedLinksFact]
    public async Task At_80_ms_round_trip_with_default_settings_no_request_fails_and_the_primary_stays()
    {
        var roundTrip = TimeSpan.FromMilliseconds(80);
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await using var formation = new OursWithService { RoundTrip = roundTrip };
        await formation.Start(timeout.Token);

        var epochs = await Task.WhenAll(Enumerable.Range(0, formation.Servers).Select(WriteAndRead));

        Assert.Single(epochs.SelectMany(seen => seen).Distinct());

        async Task<List<long>> WriteAndRead(int server)
        {
            using var client = formation.Connect(server);
            var seen = new List<long>();
            for (var i = 0; i < 40; i++)
            {
                var (key, start) = ($"{server}-{i}", Stopwatch.GetTimestamp());
                seen.Add(Assert.NotNull(await client.Write(key, "1", timeout.Token)));
                Assert.True(Stopwatch.GetElapsedTime(start) >= roundTrip, "a write must cross the delayed links");
                Assert.Contains(key, await client.Keys(timeout.Token));
            }

            return seen;
        }
    }

    private sealed class DelayedLinksFactAttribute : FactAttribute
    {
        public DelayedLinksFactAttribute(
            [CallerFilePath] string? sourceFilePath = null,
            [CallerLineNumber] int sourceLineNumber = -1
        )
            : base(sourceFilePath, sourceLineNumber) =>
            Skip = HostNetwork.CanDelay ? null : "NOT RUN: this test needs root, iproute2 and /dev/net/tun";
    }
}
