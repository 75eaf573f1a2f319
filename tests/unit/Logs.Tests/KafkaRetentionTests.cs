using Failover.Logs.Sources;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Failover.Logs.Tests;

/// <summary>The mock broker has four partitions, and keeps the last 5 MiB of each.</summary>
public sealed class KafkaRetentionTests : IAsyncLifetime
{
    private const int Partitions = 4;
    private const int Posted = 8;

    private readonly MockBroker _broker = new();
    private readonly KafkaSource _source;
    private readonly ConsumerRig _rig;

    public KafkaRetentionTests()
    {
        _source = new KafkaSource(
            "log-events",
            new() { ["bootstrap.servers"] = _broker.Address, ["fetch.wait.max.ms"] = "10" }
        );
        _rig = new ConsumerRig(_source);
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("a source whose partition had no event")]
    public async Task Offsets_that_expired_before_they_were_stored_are_reported(string source)
    {
        await _source.Append(Events.Of("first"), default);
        _rig.Start();
        await _rig.StoredUpTo("first");
        await _rig.HasPositions(Partitions);
        await _rig.Stop();
        await ExceedRetention(source);

        _rig.Start();

        var lost = 1 + Posted - (await _rig.StoredUpTo($"{Posted}")).Length;
        var from = source == "shop" ? 1 : 0;
        var reason = $"Kafka deleted offsets {from} to {from + lost - 1} of log-events/";
        Assert.InRange(lost, 1, Posted - 1);
        Assert.Contains(reason, Assert.Single(_rig.Logged(LogLevel.Error)), StringComparison.Ordinal);
        Assert.StartsWith(reason, Assert.Single((await _rig.Status()).Troubles).Reason, StringComparison.Ordinal);
        Assert.Equal($"{lost}", await _rig.Metric("failover_logs_lost_total"));
        Assert.Equal(HealthStatus.Degraded, await _rig.Health());
    }

    [Fact]
    public async Task Offsets_that_expired_before_the_first_consumer_are_no_loss()
    {
        await ExceedRetention("shop");

        _rig.Start();

        Assert.DoesNotContain("1", await _rig.StoredUpTo($"{Posted}"));
        Assert.Empty(_rig.Losses.All);
    }

    [Fact]
    public async Task Expired_offsets_are_a_loss_for_a_store_that_has_lost_everything()
    {
        await ExceedRetention("shop");
        _rig.Replicate();
        _rig.Start();
        await _rig.StoredUpTo($"{Posted}");
        await _rig.HasPositions(Partitions);

        _rig.FailOver();
        _rig.LetItVerify();

        var stored = await _rig.StoredUpTo($"{Posted}");
        Assert.Equal(Posted - stored.Length, Assert.Single(_rig.Losses.All).Loss.Count);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _rig.DisposeAsync();
        _source.Dispose();
        _broker.Dispose();
    }

    private async Task ExceedRetention(string source)
    {
        for (var id = 1; id <= Posted; id++)
            await _source.Append([Events.One($"{id}", source) with { Message = new string('x', 900_000) }], default);
    }
}
