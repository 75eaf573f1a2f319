namespace Failover.Client.Tests.Commands;

public sealed class LogTailTests
{
    [Fact]
    public async Task Following_without_initial_events_begins_after_the_latest()
    {
        await using var node = await FakeNode.StartAsync(request =>
            request.Target switch
            {
                "/api/logs?after=0&limit=-1" => Event(7),
                "/api/logs?after=7&limit=1000" => Event(8),
                _ => FakeAnswer.Problem(400, "enough", "bad-request"),
            }
        );

        var run = await CommandRun.AgainstAsync(node, "logs", "tail", "-n", "0", "--follow");

        Assert.Matches(@"\A.+ event 8\n\z", run.Out);
    }

    private static FakeAnswer Event(int number) =>
        $$"""{"events":[{"number":{{number}},"level":"INFO","source":"test","message":"event {{number}}"}]}""";
}
