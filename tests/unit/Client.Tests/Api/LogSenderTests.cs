using Failover.Client.Api;

namespace Failover.Client.Tests.Api;

public sealed class LogSenderTests
{
    [Fact]
    public async Task While_no_node_takes_events_they_wait()
    {
        var isAway = false;
        await using var node = await FakeNode.StartAsync(_ =>
            Volatile.Read(ref isAway) ? FakeAnswer.Problem(429, "too much waits", "full") : new FakeAnswer(202, "{}")
        );
        // The timeout also covers the first request to a server that has just started.
        using var client = new FormationClient([node.Endpoint], Within(TimeSpan.FromSeconds(3)));
        // The notice comes when a request has been refused for as long as it may take.
        using var error = new ObservedWriter(() => Volatile.Write(ref isAway, false));
        var sender = new LogSender(client, error, keepsTrying: true);
        await sender.SendAsync([Event(1)], default);

        Volatile.Write(ref isAway, true);
        await sender.SendAsync([Event(2)], default);

        Assert.Equal(2, sender.Accepted);
        Assert.Equal(
            "failover: too much waits; retrying until the events are accepted\n",
            error.ToString().ReplaceLineEndings("\n")
        );
    }

    [Fact]
    public async Task An_address_where_nothing_was_ever_accepted_fails()
    {
        using var client = new FormationClient([await FakeNode.GoneAsync()], Within(TimeSpan.FromMilliseconds(200)));
        var sender = new LogSender(client, TextWriter.Null, keepsTrying: true);

        await Assert.ThrowsAsync<CommandException>(() => sender.SendAsync([Event(1)], default));
    }

    private static FailoverClientOptions Within(TimeSpan timeout) =>
        new() { Timeout = timeout, Failure = message => new CommandException(message) };

    private static (int, NewLogEvent) Event(int line) => (line, new($"{line}", "INFO", "test", "text"));

    private sealed class ObservedWriter(Action written) : StringWriter
    {
        public override Task WriteLineAsync(ReadOnlyMemory<char> value, CancellationToken cancel = default)
        {
            written();
            return base.WriteLineAsync(value, cancel);
        }
    }
}
