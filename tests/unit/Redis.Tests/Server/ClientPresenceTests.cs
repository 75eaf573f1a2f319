using Failover.Redis.Server;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Redis.Tests.Server;

public sealed class ClientPresenceTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly ClientPresence _client;

    public ClientPresenceTests()
    {
        _client = new(isEnding: () => false, _time);
        _client.BeginWait();
    }

    [Fact]
    public void A_connected_client_has_not_left_however_long_it_waits()
    {
        _time.Advance(TimeSpan.FromHours(1));

        Assert.False(_client.OfPipeline.HasLeft() || _client.OfBlockingCommand.HasLeft());
    }

    [Fact]
    public void A_client_that_has_only_stopped_sending_gets_prompt_replies_but_no_late_ones()
    {
        _client.Depart();

        Assert.True(_client.OfPipeline.Disconnected.IsCancellationRequested);
        Assert.True(_client.OfBlockingCommand.HasLeft());
        Assert.False(_client.OfPipeline.HasLeft());
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(_client.OfPipeline.HasLeft());

        // The pops that it sent after the one that waited must not execute either.
        _client.BeginWait();
        Assert.True(_client.OfPipeline.HasLeft());
    }

    [Theory]
    [InlineData(499, false)]
    [InlineData(500, true)]
    public void The_wait_before_a_connection_was_accepted_counts(int milliseconds, bool hasLeft)
    {
        _client.Arrive(TimeSpan.FromMilliseconds(milliseconds));

        Assert.Equal(hasLeft, _client.OfPipeline.HasLeft());
    }

    [Fact]
    public void A_closed_connection_has_left_at_once()
    {
        _client.Depart(isClosed: true);

        Assert.True(_client.OfPipeline.HasLeft());
    }
}
