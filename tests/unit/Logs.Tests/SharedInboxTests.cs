using Failover.Logs.Sources;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Logs.Tests;

public sealed class SharedInboxTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly FakeTimeProvider _time = new(Events.Noon);

    [Fact]
    public async Task A_node_accepts_events_only_while_every_data_node_uses_its_inbox()
    {
        string[] dataNodes = [];
        await using var own = Start("app1");
        var shared = new SharedInbox(_directory.Path, "app1", () => dataNodes, _time);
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

        Assert.Null(new SharedInbox(_directory.Path, "app1", () => [], _time).Fault);
    }

    public void Dispose() => _directory.Dispose();

    private Inbox Start(string node) => new(_directory.Path, node, 1 << 20, 0, _time);
}
