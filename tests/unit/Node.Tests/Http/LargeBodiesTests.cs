using System.Buffers;
using System.IO.Pipelines;
using System.Security.Cryptography;
using Failover.Core.Memory;
using Failover.Node.Http;
using Failover.Node.Tests.Configuration;
using Failover.Testing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Failover.Node.Tests.Http;

public sealed class LargeBodiesTests : IDisposable
{
    private static readonly byte[] LargestBody = RandomNumberGenerator.GetBytes(8 << 20);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly TemporaryDirectory _directory = new();
    private readonly NodeMemory _memory = new(new MemoryBudget(384 << 20));
    private readonly LargeBodies _bodies;

    public LargeBodiesTests() =>
        _bodies = new(_memory, SettingsTests.Read([]) with { DataDirectory = _directory.Path })
        {
            MaxBytesOnDisk = 20 << 20,
        };

    public void Dispose()
    {
        _bodies.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task A_body_waits_until_an_earlier_response_has_ended()
    {
        var (first, second) = (new Upload(_bodies), new Upload(_bodies));
        await first.Send(LargestBody, isLast: true);
        await first.Body;

        await second.Send(LargestBody, isLast: true);

        Assert.False(second.Body.IsCompleted);
        Assert.Equal(8 << 20, _memory.UsedBy(MemoryUse.Clients));
        await first.End();
        await second.Body;
        await second.End();
        Assert.Equal(0, _memory.UsedBy(MemoryUse.Clients));
    }

    [Fact]
    public async Task Stalled_uploads_hold_no_memory_and_delay_no_other_body()
    {
        var (stalled, other, fast) = (new Upload(_bodies), new Upload(_bodies), new Upload(_bodies));
        await stalled.Send(LargestBody[..^1]);
        await other.Send(LargestBody[..1000]);
        Assert.Equal(0, _memory.UsedBy(MemoryUse.Clients));

        await fast.Send(LargestBody, isLast: true);

        Assert.Equal(LargestBody, await fast.Body);
        await fast.End();
        await stalled.Send(LargestBody[^1..], isLast: true);
        Assert.Equal(LargestBody, await stalled.Body);
        Assert.Empty(Directory.GetFileSystemEntries(_directory.Path));
    }

    [Fact]
    public async Task A_body_that_exceeds_the_room_on_disk_is_refused_and_frees_its_share()
    {
        var (refused, small) = (new Upload(_bodies), new Upload(_bodies));
        await new Upload(_bodies).Send(LargestBody);
        await new Upload(_bodies).Send(LargestBody);

        await refused.Send(LargestBody, isLast: true);

        var problem = (await Assert.ThrowsAsync<ProblemException>(() => refused.Body)).Problem;
        Assert.Equal((503, "overloaded"), (problem.Status, problem.Reason));
        await small.Send(LargestBody[..100_000], isLast: true);
        Assert.Equal(100_000, (await small.Body).Length);
    }

    private sealed class Upload : HttpResponseFeature, IRequestBodyPipeFeature
    {
        private readonly Pipe _pipe = new(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1));

        public Upload(LargeBodies bodies)
        {
            var context = new DefaultHttpContext();
            context.Features.Set<IHttpResponseFeature>(this);
            context.Features.Set<IRequestBodyPipeFeature>(this);
            Body = bodies.Read(context, body => body.ToArray()).WaitAsync(Timeout);
        }

        public new Task<byte[]> Body { get; }

        public PipeReader Reader => _pipe.Reader;

        public Func<Task> End { get; private set; } = () => Task.CompletedTask;

        /// <summary>Returns when the node has consumed the bytes.</summary>
        public async Task Send(byte[] bytes, bool isLast = false)
        {
            await _pipe.Writer.WriteAsync(bytes).AsTask().WaitAsync(Timeout);
            if (isLast)
                await _pipe.Writer.CompleteAsync();
        }

        public override void OnCompleted(Func<object, Task> callback, object state) => End = () => callback(state);
    }
}
