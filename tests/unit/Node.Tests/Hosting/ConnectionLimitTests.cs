using System.IO.Pipelines;
using System.Text;
using Failover.Node.Hosting;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Testing;

namespace Failover.Node.Tests.Hosting;

public sealed class ConnectionLimitTests
{
    private readonly FakeLogger _log = new();

    [Fact]
    public async Task One_client_too_many_is_answered_and_the_next_one_is_let_in_when_another_has_left()
    {
        var leave = new TaskCompletionSource();
        var limit = new ConnectionLimit(2, "Redis", "-ERR full\r\n", _log);
        var guarded = limit.Guard(async client =>
        {
            await client.Transport.Output.WriteAsync(Encoding.UTF8.GetBytes("welcome"));
            await leave.Task;
        });
        var (first, second, third, fourth) = (new Client(), new Client(), new Client(), new Client());

        var served = Task.WhenAll(guarded(first.Connection), guarded(second.Connection));
        await guarded(third.Connection);
        await guarded(fourth.Connection);

        Assert.Equal(["welcome", "welcome"], [await first.Heard(), await second.Heard()]);
        Assert.Equal(["-ERR full\r\n", "-ERR full\r\n"], [await third.Heard(), await fourth.Heard()]);
        Assert.StartsWith("Redis: 2 clients are connected", Assert.Single(_log.Collector.GetSnapshot()).Message);
        leave.SetResult();
        await served;
        var next = new Client();
        await guarded(next.Connection);
        Assert.Equal("welcome", await next.Heard());
    }

    private sealed class Client
    {
        private readonly Pipe _answers = new();

        public Client() =>
            Connection = new DefaultConnectionContext("", new Ends(new Pipe().Reader, _answers.Writer), null!);

        public ConnectionContext Connection { get; }

        public async Task<string> Heard() => Encoding.UTF8.GetString((await _answers.Reader.ReadAsync()).Buffer);

        private sealed record Ends(PipeReader Input, PipeWriter Output) : IDuplexPipe;
    }
}
