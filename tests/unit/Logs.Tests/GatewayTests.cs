using System.Text;
using Akka.Configuration;
using Failover.Logs.Gateway;
using Failover.Node.Configuration;
using Microsoft.AspNetCore.Http;

namespace Failover.Logs.Tests;

public sealed class GatewayTests
{
    [Theory]
    [InlineData("""{"level":"info","source":"a","message":"1"}""", "1")]
    [InlineData("""[{"level":"info","source":"a","message":"1"}, {"level":"info","source":"a","message":"2"}]""", "12")]
    [InlineData(
        "{\"level\":\"info\",\"source\":\"a\",\"message\":\"1\"}\n{\"level\":\"x\",\"source\":\"a\",\"message\":\"2\"}\n",
        "12"
    )]
    public async Task One_event_an_array_and_lines_are_read(string body, string messages)
    {
        var events = await Read(body);

        Assert.Equal(messages, string.Concat(events.Select(one => one.Message)));
        Assert.Equal("INFO", events[0].Level);
        Assert.Equal(Events.Noon, events[0].Timestamp);
        Assert.Equal(events.Count, events.Select(one => one.Id).Distinct().Count());
    }

    [Theory]
    [InlineData("""{"level":"INFO","source":"a","mesage":"b"}""")]
    [InlineData("""{"level":"INFO","source":"a"}""")]
    [InlineData("""{"level":"","source":"a","message":"b"}""")]
    [InlineData("""{"level":"INFO","source":"a","message":"\u0000"}""")]
    [InlineData("""{"level":"INFO","source":"a","message":"\ud800"}""")]
    [InlineData("""{"level":"INFO","source":"a","message":null}""")]
    [InlineData("""{"level":null,"source":"a","message":"b"}""")]
    [InlineData("null")]
    [InlineData("{")]
    public async Task One_wrong_event_refuses_all_and_is_named(string wrong)
    {
        var refused = await Assert.ThrowsAsync<BadHttpRequestException>(() =>
            Read($$"""{"level":"INFO","source":"a","message":"b"}{{"\n\n"}}{{wrong}}""")
        );

        Assert.StartsWith("event 2 (line 3) ", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("latin1", "Windows-1252")]
    [InlineData("utf-16", "UTF-16")]
    public async Task Another_encoding_is_refused_by_name(string encoding, string name)
    {
        var refused = await Assert.ThrowsAsync<BadHttpRequestException>(() =>
            Read("""{"level":"INFO","source":"a","message":"grün"}""", encoding)
        );

        Assert.EndsWith(name, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_byte_order_mark_in_front_is_no_event() =>
        Assert.Single(await Read("\uFEFF" + """{"level":"INFO","source":"a","message":"b"}"""));

    [Theory]
    [InlineData("source = files", "failover.logs.source is \"files\"; it must be embedded or kafka")]
    [InlineData("limits.inbox = 1 MiB", "failover.logs.limits.inbox is 1 MiB")]
    public void A_setting_that_cannot_be_used_is_named(string setting, string message) =>
        Assert.StartsWith(
            message,
            Assert.Throws<SettingsException>(() => Settings(setting)).Message,
            StringComparison.Ordinal
        );

    private static Task<List<LogEvent>> Read(string body, string encoding = "utf-8")
    {
        var context = new DefaultHttpContext();
        context.Request.Body = new MemoryStream(Encoding.GetEncoding(encoding).GetBytes(body));
        return EventReader.Read(context.Request, Events.Noon);
    }

    internal static LogSettings Settings(string logs) =>
        LogSettings.From(
            ConfigurationFactory
                .ParseString($"node = app1, data-dir = \"data/app1\", logs {{ {logs} }}")
                .WithFallback(
                    ConfigurationFactory.ParseString(File.ReadAllText("hocon/reference.conf")).GetConfig("failover")
                )
        );
}
