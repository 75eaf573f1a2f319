using System.IO.Pipes;
using System.Text;
using Failover.Node.Application;

namespace Failover.Node.Tests.Application;

public sealed class ProgramOutputTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(30_000)]
    public async Task The_tail_includes_unread_output_while_the_pipe_is_open(int padding)
    {
        // Each round races the background reader.
        for (var round = 0; round < 100; round++)
        {
            await using var writer = new AnonymousPipeServerStream(PipeDirection.Out);
            await using var output = new ProgramOutput(Reader(writer));

            await writer.WriteAsync(Encoding.UTF8.GetBytes(new string('x', padding) + "done"));

            Assert.EndsWith("done", await output.TailAsync(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task After_disposal_the_pipe_is_drained_and_closes_with_its_last_writer()
    {
        var timeout = TimeSpan.FromSeconds(60);
        await using var writer = new AnonymousPipeServerStream(PipeDirection.Out);
        var reader = Reader(writer);
        var handle = reader.SafePipeHandle;
        await new ProgramOutput(reader).DisposeAsync();

        await writer.WriteAsync(new byte[1_000_000]).AsTask().WaitAsync(timeout);
        Assert.False(handle.IsClosed);
        await writer.DisposeAsync();

        Assert.True(SpinWait.SpinUntil(() => handle.IsClosed, timeout));
    }

    private static AnonymousPipeClientStream Reader(AnonymousPipeServerStream writer) =>
        new(PipeDirection.In, writer.ClientSafePipeHandle);
}
