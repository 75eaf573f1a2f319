using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using Failover.Client.Commands;
using Failover.Client.Local;

namespace Failover.Client.Tests.Commands;

/// <summary><c>tail -F app.log | failover logs post</c>: a real process, whose input does not end.</summary>
public sealed class LogPostTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly Channel<string> _messages = Channel.CreateUnbounded<string>();

    [Fact]
    public async Task Each_line_is_handed_in_as_soon_as_it_is_written_and_SIGTERM_ends_the_command()
    {
        await using var node = await FakeNode.StartAsync(Accept);
        using var post = Start(node.Endpoint);

        await WriteAsync(post, "first\n"u8.ToArray());
        Assert.Equal("first", await NextAsync());
        await WriteAsync(post, "second\n"u8.ToArray());
        Assert.Equal("second", await NextAsync());

        Assert.Equal((0, "2 accepted\n", ""), await EndAsync(post));
    }

    [Fact]
    public async Task A_line_that_cannot_be_an_event_is_named_and_holds_up_no_other()
    {
        await using var node = await FakeNode.StartAsync(request =>
            // In quotes: an event's id may have these letters, too.
            request.Body.Contains("\"bad\"", StringComparison.Ordinal)
                ? FakeAnswer.Problem(400, "it is bad", "bad-request")
                : Accept(request)
        );
        using var post = Start(node.Endpoint);

        await WriteAsync(post, [.. "1\nbad\n2\n"u8, .. Encoding.Latin1.GetBytes("ä\n"), .. "3\n"u8]);
        Assert.Equal(["1", "2", "3"], [await NextAsync(), await NextAsync(), await NextAsync()]);

        var (exitCode, output, error) = await EndAsync(post);
        Assert.Equal((1, "3 accepted\n"), (exitCode, output));
        Assert.Contains("failover: line 2 was rejected: it is bad\n", error, StringComparison.Ordinal);
        Assert.Contains("failover: line 4 was rejected: invalid UTF-8", error, StringComparison.Ordinal);
        Assert.EndsWith("failover: 2 not accepted\n", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public async Task SIGTERM_ends_a_large_input_after_a_whole_line(string name)
    {
        var (encoding, line) = (Encoding.GetEncoding(name), new string('x', 1008));
        await using var node = await FakeNode.StartAsync(Accept);
        using var post = Start(node.Endpoint);
        var writing = Task.Run(async () =>
        {
            await WriteAsync(post, encoding.GetPreamble());
            for (var lines = encoding.GetBytes(string.Concat(Enumerable.Repeat($"{line}\n", 1000))); ; )
                await WriteAsync(post, lines);
        });
        Assert.Equal(line, await NextAsync());

        Assert.Equal(0, (await EndAsync(post)).ExitCode);

        await Assert.ThrowsAsync<IOException>(() => writing);
        while (_messages.Reader.TryRead(out var message))
            Assert.Equal(line, message);
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task The_last_lines_outlast_an_outage_although_the_input_has_ended()
    {
        var isAway = false;
        await using var node = await FakeNode.StartAsync(request =>
            Volatile.Read(ref isAway) ? FakeAnswer.Problem(429, "too much waits", "full") : Accept(request)
        );
        using var post = Start(node.Endpoint);
        await WriteAsync(post, "first\n"u8.ToArray());
        Assert.Equal("first", await NextAsync());

        Volatile.Write(ref isAway, true);
        await WriteAsync(post, "last\n"u8.ToArray());
        post.StandardInput.Close();
        var notice = await post.StandardError.ReadLineAsync().WaitAsync(Timeout);
        Volatile.Write(ref isAway, false);

        Assert.Equal("failover: too much waits; retrying until the events are accepted", notice);
        await post.WaitForExitAsync().WaitAsync(Timeout);
        Assert.Equal((0, "2 accepted\n"), (post.ExitCode, await post.StandardOutput.ReadToEndAsync()));
    }

    private FakeAnswer Accept(FakeRequest request)
    {
        foreach (var line in request.Body.Split('\n'))
            _messages.Writer.TryWrite(JsonElement.Parse(line).GetProperty("message").GetString()!);
        return new FakeAnswer(202, "{}");
    }

    private async Task<string> NextAsync()
    {
        using var timeout = new CancellationTokenSource(Timeout);
        return await _messages.Reader.ReadAsync(timeout.Token);
    }

    private static Process Start(Uri endpoint) =>
        Process.Start(
            new ProcessStartInfo(
                NodeProgram.BesideThisOne.Dotnet!,
                [typeof(Application).Assembly.Location, "logs", "post", "--endpoint", $"{endpoint}"]
            )
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;

    private static async Task WriteAsync(Process post, byte[] text)
    {
        await post.StandardInput.BaseStream.WriteAsync(text);
        await post.StandardInput.BaseStream.FlushAsync();
    }

    /// <summary>Its input stays open.</summary>
    private static async Task<(int ExitCode, string Output, string Error)> EndAsync(Process post)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        post.Signal(PosixSignal.SIGTERM);
        try
        {
            await post.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            post.Kill();
            throw;
        }

        return (post.ExitCode, await post.StandardOutput.ReadToEndAsync(), await post.StandardError.ReadToEndAsync());
    }
}
