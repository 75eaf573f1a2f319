using System.Buffers;
using System.IO.Pipelines;
using System.Threading.RateLimiting;
using Failover.Core.Memory;

namespace Failover.Node.Http;

/// <summary>Queues large request bodies, so that together they stay within half of the memory budget for clients.</summary>
/// <remarks>A body waits on disk until it has arrived completely, so a slow upload never holds memory that another request needs.</remarks>
internal sealed class LargeBodies(NodeMemory memory, NodeSettings settings) : IDisposable
{
    /// <summary>A smaller body never waits.</summary>
    public const int Unit = 64 << 10;

    /// <summary>Pooled buffers that stay off the large object heap.</summary>
    private static readonly StreamPipeReaderOptions Segments = new(bufferSize: Unit, leaveOpen: true);

    private readonly ConcurrencyLimiter _units = new(
        new ConcurrencyLimiterOptions { PermitLimit = UnitsIn(memory), QueueLimit = int.MaxValue }
    );

    private long _bytesOnDisk;

    /// <summary>Keeps uploads from filling the disk that the log needs.</summary>
    public long MaxBytesOnDisk { get; init; } = 1L << 30;

    /// <summary>Receives the body, waits for memory, and parses it. The request keeps the memory until its response has ended.</summary>
    /// <exception cref="ProblemException">There is not enough disk space for the body.</exception>
    public async Task<T> Read<T>(HttpContext context, Func<ReadOnlySequence<byte>, T> parse)
    {
        await using var file = CreateFile();
        long length = 0;
        try
        {
            var body = context.Request.BodyReader;
            for (var isComplete = false; !isComplete; )
            {
                var read = await body.ReadAsync(context.RequestAborted);
                (length, isComplete) = (length + read.Buffer.Length, read.IsCompleted);
                try
                {
                    await Append(file, read.Buffer);
                }
                finally
                {
                    body.AdvanceTo(read.Buffer.End);
                }
            }

            await Admit(context, length);
            return await Load(file, parse);
        }
        finally
        {
            Interlocked.Add(ref _bytesOnDisk, -length);
        }
    }

    public void Dispose() => _units.Dispose();

    private FileStream CreateFile()
    {
        try
        {
            return PrivateFiles.OpenTemporary(settings.DataDirectory, "upload");
        }
        catch (IOException failed)
        {
            throw NoCapacity(failed.Message);
        }
    }

    private async Task Append(FileStream file, ReadOnlySequence<byte> bytes)
    {
        if (Interlocked.Add(ref _bytesOnDisk, bytes.Length) > MaxBytesOnDisk)
            throw NoCapacity("too many uploads are in flight");
        try
        {
            List<ReadOnlyMemory<byte>> segments = [];
            foreach (var segment in bytes)
                segments.Add(segment);
            // Not inline: this may be the thread that serves the sockets.
            await RandomAccess.WriteAsync(file.SafeFileHandle, segments, RandomAccess.GetLength(file.SafeFileHandle));
        }
        catch (IOException failed)
        {
            throw NoCapacity(failed.Message);
        }
    }

    /// <summary>A body that exceeds all the memory runs alone.</summary>
    private async Task Admit(HttpContext context, long bytes)
    {
        var units = (int)Math.Clamp(bytes / Unit, 1, UnitsIn(memory));
        var lease = await _units.AcquireAsync(units, context.RequestAborted);
        memory.Add(MemoryUse.Clients, (long)units * Unit);
        context.Response.RegisterForDispose(new Admission(memory, lease, (long)units * Unit));
    }

    private static async Task<T> Load<T>(FileStream file, Func<ReadOnlySequence<byte>, T> parse)
    {
        var reader = PipeReader.Create(file, Segments);
        try
        {
            var read = await reader.ReadAsync();
            for (; !read.IsCompleted; read = await reader.ReadAsync())
                reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            return parse(read.Buffer);
        }
        finally
        {
            await reader.CompleteAsync();
        }
    }

    private static ProblemException NoCapacity(string why) =>
        new(new Problem(503, "overloaded", $"the request body cannot be buffered: {why}"));

    private static int UnitsIn(NodeMemory memory) => (int)(memory.Budget[MemoryUse.Clients] / 2 / Unit);

    private sealed class Admission(NodeMemory memory, RateLimitLease lease, long bytes) : IDisposable
    {
        public void Dispose()
        {
            memory.Add(MemoryUse.Clients, -bytes);
            lease.Dispose();
        }
    }
}
