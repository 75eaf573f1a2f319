using Failover.Core.Store.Pages;

namespace Failover.Core.Tests;

/// <summary>A pool that never reuses a page. It poisons a freed one, and rejects a page that is not in use.</summary>
internal sealed class CheckedPool : PagePool
{
    /// <summary>As a length, it never ends. As a slot, it points outside of every heap.</summary>
    private const byte Poison = 0xDD;

    private readonly Lock _lock = new();
    private readonly HashSet<byte[]> _inUse = [];

    public int InUse
    {
        get
        {
            lock (_lock)
                return _inUse.Count;
        }
    }

    public long Rented { get; private set; }

    /// <summary>Makes the maps move all of their leaves, again and again.</summary>
    public bool MovesPages { get; set; }

    public override bool IsFragmented => MovesPages;

    public override bool ShouldMove(ArraySegment<byte> page) => true;

    public override ArraySegment<byte> Rent(int length)
    {
        if (!Holds(length))
            throw new ArgumentOutOfRangeException(nameof(length));
        var page = new byte[Alignment + CapacityFor(length)];
        page.AsSpan().Fill(Poison);
        lock (_lock)
        {
            _inUse.Add(page);
            Rented++;
        }

        return new(page, Alignment, length);
    }

    public override void Return(ArraySegment<byte> page)
    {
        lock (_lock)
        {
            if (
                page.Array is not { } bytes
                || !_inUse.Remove(bytes)
                || bytes.Length != page.Offset + CapacityFor(page.Count)
            )
                throw new InvalidOperationException("The page is not in use.");
            bytes.AsSpan().Fill(Poison);
        }
    }

    public override void Defer(Action free) => free();
}
