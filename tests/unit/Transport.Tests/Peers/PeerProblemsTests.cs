using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Transport.Tests.Peers;

public sealed class PeerProblemsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly PeerProblems _problems;

    public PeerProblemsTests() => _problems = new(_time, new FakeLogger());

    [Fact]
    public void Repeated_TLS_failures_raise_one_alarm_until_they_stop()
    {
        Fail("b:1", times: 2);
        Assert.Null(_problems.Alarm);

        Fail("b:1", times: 1);
        Assert.Equal("TLS connections to b:1 fail: expired", _problems.Alarm);

        Fail("a:1", times: 3);
        Assert.Equal("TLS connections to a:1, and to 1 more, fail: expired", _problems.Alarm);

        _time.Advance(TimeSpan.FromSeconds(15));
        Assert.Null(_problems.Alarm);
    }

    [Fact]
    public void Failures_far_apart_or_with_a_working_connection_between_them_raise_no_alarm()
    {
        Fail("a:1", times: 2);
        _time.Advance(TimeSpan.FromSeconds(15));
        Fail("a:1", times: 2);
        _problems.Forget("a:1");
        Fail("a:1", times: 2);

        Assert.Null(_problems.Alarm);
    }

    private void Fail(string peer, int times)
    {
        for (var i = 0; i < times; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(2));
            _problems.CountTlsFailure(peer, "expired");
        }
    }
}
