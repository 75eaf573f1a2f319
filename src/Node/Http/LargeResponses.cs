using Failover.Core.Memory;
using Failover.Node.Routing;

namespace Failover.Node.Http;

/// <summary>Renders the whole map, or a large collection, so that a slow client cannot keep a version of the data in memory.</summary>
/// <remarks>
/// Small responses are streamed from their snapshots. The others are rendered to disk, taking turns with checkpoints and transfers,
/// and sent from there. Thread-safe.
/// </remarks>
internal sealed class LargeResponses(NodeMemory memory, NodeSettings settings)
{
    /// <summary>The streamed responses may take this part of the node's memory together.</summary>
    private const int StreamedDivisor = 64;

    private static readonly TimeSpan RetryEvery = TimeSpan.FromMilliseconds(20);

    private readonly Lock _admitting = new();
    private long _streamed;

    /// <summary>Sends all partitions.</summary>
    /// <param name="source">The replica to read, and how long to wait for it.</param>
    /// <param name="write">Writes the lines to the response.</param>
    public Task SendAll(
        HttpContext context,
        INodeService node,
        (string Replica, TimeSpan Timeout) source,
        Func<StoredMap[], ExportLines> render,
        Func<IEnumerable<ExportLine>, Task> write
    )
    {
        var (groups, aborted) = (node.SnapshotGroups, context.RequestAborted);
        return Send(groups.Count <= 1 ? groups.Sum(group => group.Bytes) : null, ReadWhole, SpoolAll, write);

        async Task<ExportLines> ReadWhole() =>
            render((await node.ReadPartitions(source.Replica, source.Timeout, aborted)).OrProblem());

        async Task SpoolAll(ExportSpool spool)
        {
            foreach (var group in groups)
                await Spool(
                    context,
                    group.Bytes,
                    node.ReadInPieces(source.Replica, group.Partitions, source.Timeout, aborted),
                    render,
                    spool
                );
        }
    }

    /// <summary>Sends a value that has been read. It does not wait for its turn, because that would hold the value for longer.</summary>
    /// <inheritdoc cref="SendAll" path="/param"/>
    public Task SendOne(HttpContext context, StoredMap single, Func<IEnumerable<ExportLine>, Task> write)
    {
        return Send(single.Size, () => Task.FromResult(Render()), SpoolOne, write);

        ExportLines Render() => new([single], LineFormat.Item);

        async Task SpoolOne(ExportSpool spool)
        {
            using var lines = Render();
            await Spool(context, lines, spool);
        }
    }

    /// <param name="bytes">The size of the data; null if it does not fit into memory at once.</param>
    private async Task Send(
        long? bytes,
        Func<Task<ExportLines>> read,
        Func<ExportSpool, Task> fill,
        Func<IEnumerable<ExportLine>, Task> write
    )
    {
        if (bytes is { } size && TryStream(size))
        {
            try
            {
                using var all = await read();
                await write(all.Read());
            }
            finally
            {
                Interlocked.Add(ref _streamed, -size);
            }

            return;
        }

        using var spool = new ExportSpool(settings.DataDirectory);
        await fill(spool);
        await write(spool.Merge());
    }

    private bool TryStream(long bytes)
    {
        var share = memory.Budget.Total / StreamedDivisor;
        if (Interlocked.Add(ref _streamed, bytes) <= share || bytes <= DataType.PieceBytes || !HasDiskSpace(bytes))
            return true;
        Interlocked.Add(ref _streamed, -bytes);
        return false;
    }

    /// <summary>A backup must neither fill the log's disk nor fail when that is full. Escapes can make JSON much longer than the data.</summary>
    private bool HasDiskSpace(long bytes) => new DriveInfo(settings.DataDirectory).AvailableFreeSpace > 4 * bytes;

    /// <summary>Small maps are rendered together, because each run is a file.</summary>
    private async Task Spool(
        HttpContext context,
        long bytes,
        IAsyncEnumerable<ServiceResult<StoredMap>> pieces,
        Func<StoredMap[], ExportLines> render,
        ExportSpool spool
    )
    {
        // Flush the headers before the client times out. A failure after they are sent aborts the response.
        while (!TryReserve(bytes))
        {
            await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
            await Task.Delay(RetryEvery, context.RequestAborted);
        }

        List<StoredMap> maps = [];
        try
        {
            await foreach (var piece in pieces)
            {
                maps.Add(piece.OrProblem());
                if (maps.Sum(map => map.Size) >= memory.PieceBytes)
                    await AddRun();
            }

            await AddRun();
        }
        finally
        {
            maps.ForEach(map => map.Unpin());
            memory.Reserve(-bytes);
        }

        async Task AddRun()
        {
            using var lines = render([.. maps]);
            maps.Clear();
            await Spool(context, lines, spool);
        }
    }

    private static async Task Spool(HttpContext context, ExportLines lines, ExportSpool spool)
    {
        await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
        spool.Add(lines.Read(), context.RequestAborted);
    }

    private bool TryReserve(long bytes)
    {
        lock (_admitting)
        {
            if (!memory.HasCapacityForSnapshot(bytes, memory.Reserved))
                return false;
            memory.Reserve(bytes);
            return true;
        }
    }
}
