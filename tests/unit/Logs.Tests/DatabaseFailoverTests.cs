using Failover.Logs.Sources;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Failover.Logs.Tests;

/// <summary>The store goes back to a state in which it had only the event a.</summary>
public sealed class DatabaseFailoverTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private ConsumerRig _rig = null!;

    [Fact]
    public async Task The_next_write_makes_the_consumer_store_the_lost_events_first()
    {
        await LoseBAndC();

        await Post("d");

        Assert.Equal(["a", "b", "c", "d"], await _rig.StoredUpTo("d"));
        Assert.Single(_rig.Logged(LogLevel.Warning));
        Assert.Equal("1", await _rig.Metric("failover_logs_rollbacks_total"));
        Assert.Equal(HealthStatus.Healthy, await _rig.Health());
    }

    [Fact]
    public async Task Lost_events_are_stored_again_although_no_new_one_arrives()
    {
        await LoseBAndC();

        _rig.LetItVerify();

        Assert.Equal(["a", "b", "c"], await _rig.StoredUpTo("c"));
    }

    [Fact]
    public async Task Lost_events_are_stored_again_although_only_another_partition_has_new_ones()
    {
        await LoseBAndC();
        await Post("other", node: "app2");
        await _rig.StoredUpTo("other");

        _rig.LetItVerify();

        Assert.Equal(["a", "other", "b", "c"], await _rig.StoredUpTo("c"));
    }

    [Fact]
    public async Task A_consumer_whose_epoch_was_lost_too_is_not_fenced()
    {
        await LoseBAndC(newEpoch: true);

        await Post("d");

        Assert.Equal(["a", "b", "c", "d"], await _rig.StoredUpTo("d"));
        Assert.Equal(2, (await _rig.Status()).Epoch);
    }

    [Fact]
    public async Task Events_that_the_inbox_has_deleted_are_reported_until_an_operator_acknowledges()
    {
        await LoseBAndC(replay: 0);
        await _rig.Stop();

        _rig.Start();

        Assert.Equal(["a", "c"], await _rig.StoredUpTo("c"));
        const string reason = "the store lacks some of the first 2 events that app1 accepted";
        Assert.Contains(reason, Assert.Single(_rig.Logged(LogLevel.Error)), StringComparison.Ordinal);
        Assert.StartsWith(reason, Assert.Single((await _rig.Status()).Troubles).Reason, StringComparison.Ordinal);
        Assert.Equal(HealthStatus.Degraded, await _rig.Health());

        File.Delete(_rig.Losses.Path);

        Assert.Empty((await _rig.Status()).Troubles);
        Assert.Equal(HealthStatus.Healthy, await _rig.Health());
    }

    [Fact]
    public async Task A_loss_that_is_found_twice_is_reported_once()
    {
        await LoseBAndC(replay: 0);
        _rig.LetItVerify();
        await _rig.StoredUpTo("c");

        _rig.FailOver();
        _rig.LetItVerify();

        Assert.Equal(["a", "c"], await _rig.StoredUpTo("c"));
        Assert.Single(_rig.Logged(LogLevel.Error));
        Assert.Single(_rig.Losses.All);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _rig.DisposeAsync();
        _directory.Dispose();
    }

    private async Task LoseBAndC(long replay = 1 << 20, bool newEpoch = false)
    {
        // Reading needs no writer.
        await using var inbox = new Inbox(_directory.Path, "app1", 1 << 20, replay, TimeProvider.System);
        _rig = new ConsumerRig(inbox);
        _rig.Start();
        await Post("a");
        await _rig.StoredUpTo("a");
        _rig.Replicate();
        if (newEpoch)
        {
            await _rig.Stop();
            _rig.Start();
        }

        await Post("b");
        await Post("c");
        await _rig.StoredUpTo("c");
        _rig.FailOver();
    }

    /// <summary>Each event gets a file of its own.</summary>
    private async Task Post(string id, string node = "app1")
    {
        await using var inbox = new Inbox(_directory.Path, node, 1 << 20, 0, TimeProvider.System);
        await inbox.Append(Events.Of(id), default);
    }
}
