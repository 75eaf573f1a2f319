using Failover.Core.Memory;

namespace Failover.Node.Http;

/// <summary>Renders the whole map, or a large collection, so that a slow client cannot keep a version of the data in memory.</summary>
/// <remarks>
/// Small responses are streamed from their snapshots. The others are rendered to disk, taking turns with checkpoints and transfers,
/// and sent from there. Thread-safe.
/// </remarks>
internal sealed class LargeResponses(NodeMemory memory, NodeSettings settings)
{
    private static readonly TimeSpan RetryEvery = TimeSpan.FromMilliseconds(20);

    private readonly Lock _admitting = new();
    private long _streamed;

    /// <param name="render">Reads and renders some partitions, or with null all of them.</param>
    /// <param name="write">Writes the lines to the response.</param>
    public async Task Send(
        HttpContext context,
        IReadOnlyList<SnapshotGroup> groups,
        Func<PartitionId[]?, Task<ExportLines>> render,
        Func<IEnumerable<ExportLine>, Task> write
    )
    {
        var bytes = groups.Sum(group => group.Bytes);
        if (groups.Count <= 1 && TryStream(bytes))
        {
            try
            {
                using var all = await render(null);
                await write(all.Read());
            }
            finally
            {
                Interlocked.Add(ref _streamed, -bytes);
            }

            return;
        }

        using var spool = new ExportSpool(settings.DataDirectory);
        foreach (var group in groups)
            await Spool(context, group, render, spool);
        await write(spool.Merge());
    }

    /// <summary>Streamed responses share the part of the snapshot budget that a snapshot of all data would leave free.</summary>
    private bool TryStream(long bytes)
    {
        var spare = memory.Budget[MemoryUse.Snapshots] - memory.Budget[MemoryUse.Data];
        if (Interlocked.Add(ref _streamed, bytes) <= spare || bytes <= DataType.PieceBytes || !HasDiskSpace(bytes))
            return true;
        Interlocked.Add(ref _streamed, -bytes);
        return false;
    }

    /// <summary>A backup must neither fill the log's disk nor fail when that is full. Escapes can make JSON much longer than the data.</summary>
    private bool HasDiskSpace(long bytes) => new DriveInfo(settings.DataDirectory).AvailableFreeSpace > 4 * bytes;

    /// <summary>A method of its own, so that a group's maps are freed before the next one arrives.</summary>
    private async Task Spool(
        HttpContext context,
        SnapshotGroup group,
        Func<PartitionId[]?, Task<ExportLines>> render,
        ExportSpool spool
    )
    {
        // Flush the headers before the client times out. A failure after they are sent aborts the response.
        while (!TryAdmit(group))
        {
            await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
            await Task.Delay(RetryEvery, context.RequestAborted);
        }

        try
        {
            using var lines = await render(group.Partitions);
            await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
            spool.Add(lines.Read(), context.RequestAborted);
        }
        finally
        {
            memory.Add(MemoryUse.Snapshots, -group.Bytes);
        }
    }

    private bool TryAdmit(SnapshotGroup group)
    {
        lock (_admitting)
        {
            // A value that has been read is held already, and waiting would hold it longer.
            if (
                group.Partitions is not []
                && !memory.HasCapacityForSnapshot(group.Bytes, memory.UsedBy(MemoryUse.Snapshots))
            )
                return false;
            memory.Add(MemoryUse.Snapshots, group.Bytes);
            return true;
        }
    }
}
