using Failover.Core.Detection;

namespace Failover.Core.Tests.Detection;

public sealed class StallMeterTests
{
    private readonly StallMeter _meter = new(default);
    private Instant _now;

    [Fact]
    public void Lasting_stalls_count_in_proportion_and_are_forgotten_once_they_end()
    {
        Measures(seconds: 6, stallEvery: 5);
        Assert.Equal((Ms(40), Ms(40)), (_meter.AddedDelay(B), _meter.AddedDelay(C)));

        Measures(seconds: 6, stallEvery: null);
        Assert.Equal(TimeSpan.Zero, _meter.AddedDelay(B));
    }

    [Fact]
    public void A_burst_does_not_count()
    {
        Measures(seconds: 4, stallEvery: 1);

        Assert.Equal(TimeSpan.Zero, _meter.AddedDelay(B));
    }

    [Fact]
    public void Stalls_that_end_on_all_links_at_once_do_not_count()
    {
        Measures(seconds: 20, stallEvery: 2, areSimultaneous: true);

        Assert.Equal((TimeSpan.Zero, TimeSpan.Zero), (_meter.AddedDelay(B), _meter.AddedDelay(C)));
    }

    [Fact]
    public void Stalls_do_not_count_while_a_node_reports_pauses()
    {
        Measures(seconds: 20, stallEvery: 2, paused: Ms(60));

        Assert.Equal(TimeSpan.Zero, _meter.AddedDelay(B));
    }

    /// <summary>Twenty round trips a second to each of two peers.</summary>
    private void Measures(int seconds, int? stallEvery, bool areSimultaneous = false, TimeSpan paused = default)
    {
        for (var i = 0; i < seconds * 20; i++)
        {
            var roundTrip = Ms(i % stallEvery == 0 ? 15 : 1);
            _meter.OnRoundTrip(B, roundTrip, usual: Ms(1), _now);
            _meter.OnRoundTrip(C, roundTrip, usual: Ms(1), _now + Ms(areSimultaneous ? 0.1 : 25));
            _meter.OnReport(paused, _now += Ms(50));
        }
    }
}
