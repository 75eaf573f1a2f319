using Failover.Logs.Sources;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Logs.Tests;

public sealed class SharedDirectoryTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly FakeTimeProvider _time = new(Events.Noon);

    [Fact]
    public async Task A_node_accepts_events_only_while_every_data_node_uses_its_inbox()
    {
        string[] dataNodes = [];
        await using var own = Start("app1");
        var shared = new SharedDirectory(_directory.Path, "app1", () => dataNodes, _time);
        Assert.Equal("the formation's data nodes are not known yet", shared.Fault?.Reason);

        dataNodes = ["app1", "app2"];
        Assert.Contains("is not shared with app2,", shared.Fault?.Reason, StringComparison.Ordinal);
        await using var other = Start("app2");
        Assert.Null(shared.Fault);

        dataNodes = ["app1", "app2", "app3"];
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Contains("is not shared with app3,", shared.Fault?.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_restarts_without_a_majority_accepts_events_into_a_shared_inbox()
    {
        await using var own = Start("app1");
        await using var other = Start("app2");

        Assert.Null(new SharedDirectory(_directory.Path, "app1", () => [], _time).Fault);
    }

    [Fact]
    public void With_kafka_and_sqlite_every_data_node_must_use_the_same_directory()
    {
        var own = WithKafka("app1", "one");
        WithKafka("app2", "other");
        Assert.Matches("is not shared with app2,.*failover.logs.store = postgresql", own.Fault?.Reason);

        WithKafka("app2", "one");
        Assert.Null(own.Fault);
    }

    [Fact]
    public void A_deleted_directory_is_shared_again_once_every_node_has_checked_it()
    {
        var (own, other) = (WithKafka("app1", "one"), WithKafka("app2", "one"));
        Directory.Delete(_directory["one"], recursive: true);

        Assert.NotNull(own.Fault);
        Assert.Null(other.Fault);
        Assert.Null(own.Fault);
    }

    [Theory]
    [InlineData("postgresql", 5, true)]
    [InlineData("sqlite", 4, true)]
    [InlineData("sqlite", 5, false)]
    public void Kafka_accepts_events_with_postgresql_during_an_upgrade_and_while_the_nodes_are_unknown(
        string store,
        int level,
        bool areKnown
    ) => Assert.Null(WithKafka("app1", "one", store, level, areKnown).Fault);

    public void Dispose() => _directory.Dispose();

    private SharedDirectory WithKafka(
        string node,
        string directory,
        string store = "sqlite",
        int level = 5,
        bool areKnown = true
    ) =>
        SharedDirectory.Of(
            GatewayTests.Settings($"source = kafka, store = {store}") with
            {
                Node = node,
                Directory = _directory[directory],
            },
            () => areKnown ? ["app1", "app2"] : [],
            () => level,
            _time
        );

    private Inbox Start(string node) => new(_directory.Path, node, 1 << 20, 0, _time);
}
