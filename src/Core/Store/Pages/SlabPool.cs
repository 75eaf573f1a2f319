using System.Buffers.Binary;
using System.Numerics;

namespace Failover.Core.Store.Pages;

/// <summary>Supplies a <see cref="SlabPool"/> with memory and with background work.</summary>
internal interface ISlabSource
{
    /// <summary>An array that never moves. Its content is undefined.</summary>
    byte[] Allocate(int length);

    /// <summary>Gives the memory behind a part of such an array back to the system. The part stays usable.</summary>
    void Discard(ArraySegment<byte> part);

    /// <summary>Moves an array that is fully in use to huge pages, if the system has them. It may take milliseconds.</summary>
    void Collapse(byte[] slab);

    /// <inheritdoc cref="PagePool.Defer"/>
    void Defer(Action free);
}

/// <summary>
/// Cuts pages from large pinned arrays, which the garbage collector neither traces nor moves, but counts toward the heap's limit.
/// A slab consists of runs, and the pages of a run have one size class.
/// </summary>
internal sealed class SlabPool(ISlabSource source) : PagePool
{
    private const int RunBytes = MaxPageBytes;
    private const int RunsPerSlab = 64;

    /// <summary>About one open run for each size class that trees use.</summary>
    private const long ToleratedGapBytes = 4 << 20;

    private readonly Lock _lock = new();
    private readonly List<Slab> _slabs = [];
    private readonly Dictionary<byte[], Slab> _slabOf = [];

    /// <summary>For each size class, a list of the runs that have a free page.</summary>
    private readonly Run?[] _open = new Run?[(MaxPageBytes / Alignment) + 1];

    private long _usedBytes;

    /// <summary>The size of the free pages in runs that are in use. Only their own size class can have them.</summary>
    private long _gapBytes;

    private sealed class Slab(byte[] bytes)
    {
        public byte[] Bytes => bytes;
        public Run?[] Runs { get; } = new Run?[RunsPerSlab];

        /// <summary>One bit for each run without pages.</summary>
        public ulong Free { get; set; } = ulong.MaxValue;

        /// <summary>The free runs that have been free since the last trim.</summary>
        public ulong Idle { get; set; }

        /// <summary>The free runs that take no physical memory.</summary>
        public ulong Discarded { get; set; } = ulong.MaxValue;

        public bool IsCollapsed { get; set; }
    }

    private sealed class Run(byte[] bytes, int start)
    {
        public byte[] Bytes => bytes;
        public int Start => start;
        public int Capacity { get; set; }
        public int Used { get; set; }

        /// <summary>The length of the part that has ever been handed out.</summary>
        public int Touched { get; set; }

        /// <summary>The offset of a returned page, which begins with the offset of the next; -1 if there is none.</summary>
        public int Returned { get; set; }
        public Run? Previous { get; set; }
        public Run? Next { get; set; }
        public int Pages => RunBytes / Capacity;
        public bool IsFull => Returned < 0 && Touched + Capacity > RunBytes;
    }

    /// <summary>The size of the runs that have pages, and of the free ones that still take physical memory.</summary>
    public long ResidentBytes => Sum(slab => ~slab.Discarded);

    /// <summary>The size of the runs without pages.</summary>
    public long FreeBytes => Sum(slab => slab.Free);

    /// <remarks>Moving all pages that <see cref="ShouldMove"/> names leaves fewer gaps than this.</remarks>
    public override bool IsFragmented =>
        Volatile.Read(ref _gapBytes) > ToleratedGapBytes + (Volatile.Read(ref _usedBytes) / 8);

    public override ArraySegment<byte> Rent(int length)
    {
        var capacity = CapacityFor(length);
        lock (_lock)
        {
            var run = _open[capacity / Alignment] ?? Open(capacity);
            var offset = run.Returned;
            if (offset >= 0)
                run.Returned = BinaryPrimitives.ReadInt32LittleEndian(run.Bytes.AsSpan(offset));
            else
                (offset, run.Touched) = (run.Start + run.Touched, run.Touched + capacity);
            run.Used++;
            (_usedBytes, _gapBytes) = (_usedBytes + capacity, _gapBytes - capacity);
            if (run.IsFull)
                Unlink(run);
            return new(run.Bytes, offset, length);
        }
    }

    public override void Return(ArraySegment<byte> page)
    {
        lock (_lock)
        {
            var (slab, index) = (_slabOf[page.Array!], page.Offset / RunBytes);
            if (slab.Runs[index] is not { Used: > 0 } run || run.Capacity != CapacityFor(page.Count))
                throw new InvalidOperationException("The page is not in use.");
            if (run.IsFull)
                Link(run);
            BinaryPrimitives.WriteInt32LittleEndian(run.Bytes.AsSpan(page.Offset), run.Returned);
            run.Returned = page.Offset;
            (_usedBytes, _gapBytes) = (_usedBytes - run.Capacity, _gapBytes + run.Capacity);
            if (--run.Used > 0)
                return;
            _gapBytes -= run.Pages * run.Capacity;
            Unlink(run);
            slab.Free |= 1UL << index;
        }
    }

    /// <remarks>New pages fill the first open run, so its own pages stay.</remarks>
    public override bool ShouldMove(ArraySegment<byte> page)
    {
        lock (_lock)
            return _slabOf[page.Array!].Runs[page.Offset / RunBytes] is { Previous: not null } run
                && run.Used * 10 < run.Pages * 9;
    }

    public override void Defer(Action free) => source.Defer(free);

    /// <summary>Gives the runs that have been free since the previous call back to the system, and collapses full slabs. Call it periodically.</summary>
    public void Trim()
    {
        // One slab at a time, so that writes do not wait for long.
        for (var next = 0; ; )
        {
            Slab slab;
            bool hasFilled;
            lock (_lock)
            {
                if (next >= _slabs.Count)
                    return;
                slab = _slabs[next];
                DiscardIdle(slab);
                hasFilled = slab is { Discarded: 0, IsCollapsed: false };
                slab.IsCollapsed = slab.Discarded == 0;
                if (slab.Discarded == ulong.MaxValue && _slabOf.Remove(slab.Bytes))
                    _slabs.RemoveAt(next);
                else
                    next++;
            }

            if (hasFilled)
                source.Collapse(slab.Bytes);
        }
    }

    private void DiscardIdle(Slab slab)
    {
        for (var runs = slab.Idle & ~slab.Discarded; runs != 0; )
        {
            var first = BitOperations.TrailingZeroCount(runs);
            var count = BitOperations.TrailingZeroCount(~(runs >> first));
            source.Discard(new(slab.Bytes, first * RunBytes, count * RunBytes));
            runs &= runs + (1UL << first);
        }

        (slab.Discarded, slab.Idle) = (slab.Discarded | slab.Idle, slab.Free);
    }

    /// <summary>Takes a run of the oldest slab that has one, so that newer slabs become empty when the data shrinks.</summary>
    private Run Open(int capacity)
    {
        if (_slabs.Find(candidate => candidate.Free != 0) is not { } slab)
        {
            slab = new Slab(source.Allocate(RunsPerSlab * RunBytes));
            _slabOf.Add(slab.Bytes, slab);
            _slabs.Add(slab);
        }

        var resident = slab.Free & ~slab.Discarded;
        var index = BitOperations.TrailingZeroCount(resident != 0 ? resident : slab.Free);
        var run = slab.Runs[index] ??= new Run(slab.Bytes, index * RunBytes);
        var others = ~(1UL << index);
        (slab.Free, slab.Idle, slab.Discarded) = (slab.Free & others, slab.Idle & others, slab.Discarded & others);
        (run.Capacity, run.Touched, run.Returned) = (capacity, 0, -1);
        _gapBytes += run.Pages * capacity;
        Link(run);
        return run;
    }

    private void Link(Run run)
    {
        ref var first = ref _open[run.Capacity / Alignment];
        (run.Previous, run.Next) = (null, first);
        first?.Previous = run;
        first = run;
    }

    private void Unlink(Run run)
    {
        run.Next?.Previous = run.Previous;
        if (run.Previous is null)
            _open[run.Capacity / Alignment] = run.Next;
        else
            run.Previous.Next = run.Next;
        (run.Previous, run.Next) = (null, null);
    }

    private long Sum(Func<Slab, ulong> runs)
    {
        lock (_lock)
            return _slabs.Sum(slab => (long)BitOperations.PopCount(runs(slab)) * RunBytes);
    }
}
