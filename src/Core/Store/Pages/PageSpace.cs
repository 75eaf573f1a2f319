namespace Failover.Core.Store.Pages;

/// <summary>The pages of one replica's map. Its pins are those of the map's snapshots.</summary>
/// <remarks>Each pin ends a generation. A page that is newer than every pin is edited in place, and an older one is copied.</remarks>
internal sealed class PageSpace(PagePool pool) : PinChain
{
    private long _keptBytes;

    public PagePool Pool => pool;

    /// <summary>The generation of new pages.</summary>
    public long Generation { get; private set; } = 1;

    /// <summary>The size of all pages that the map's owner has ever allocated.</summary>
    public long AllocatedBytes { get; set; }

    /// <summary>Guards the pins of the map and of its trees.</summary>
    public Lock Gate { get; } = new();

    /// <summary>The size of the pages that only pins keep.</summary>
    public long KeptBytes => Volatile.Read(ref _keptBytes);

    public override PageSpace Space => this;

    public void AddKept(long bytes)
    {
        Interlocked.Add(ref _keptBytes, bytes);
        pool.Pins.AddKept(bytes);
    }

    /// <returns>The generation that has ended.</returns>
    public long EndGeneration() => Generation++;

    protected override void Free(in Page page)
    {
        if (page.Generation > 0)
            pool.Return(new(page.Array, page.Offset, page.Length));
    }
}
