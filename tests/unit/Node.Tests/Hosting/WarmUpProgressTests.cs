using Failover.Node.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Hosting;

public sealed class WarmUpProgressTests
{
    private const int Round = WarmUpProgress.RequestsPerRound;

    private readonly FakeTimeProvider _time = new();
    private readonly WarmUpProgress _progress;
    private TimeSpan _compiled;

    public WarmUpProgressTests() => _progress = new WarmUpProgress(_time, () => _compiled);

    [Theory]
    [InlineData(0.1)]
    [InlineData(20)]
    public void It_completes_after_a_round_with_little_compilation_at_any_speed(double seconds)
    {
        for (var round = 0; round < 5; round++)
            Serve(Round, seconds, compilingShare: 0.5);
        Serve(Round - 1, seconds, compilingShare: 0.05);
        Assert.False(_progress.IsComplete);

        _progress.Count();

        Assert.True(_progress.IsComplete);
        Assert.Equal(6 * Round, _progress.Requests);
    }

    [Fact]
    public void A_compiler_that_has_not_begun_does_not_complete_it()
    {
        Serve(Round, seconds: 30, compilingShare: 0);

        Assert.False(_progress.IsComplete);
    }

    private void Serve(int requests, double seconds, double compilingShare)
    {
        _time.Advance(TimeSpan.FromSeconds(seconds));
        _compiled += TimeSpan.FromSeconds(seconds * compilingShare);
        for (var i = 0; i < requests; i++)
            _progress.Count();
    }
}
