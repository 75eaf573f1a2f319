namespace Failover.Core.Store.Pages;

/// <summary>
/// The pins on a map or on one of its trees, from the newest to the oldest. It decides when a page that the live data no longer uses
/// is freed. Thread-safe, but only the map's owner adds pins.
/// </summary>
/// <remarks>
/// As with the snapshots of ZFS, such a page goes to the newest pin that can see it. When that pin ends, it passes each page on to
/// the next older one, or frees it.
/// </remarks>
internal abstract class PinChain
{
    private volatile Pin? _newest;

    /// <summary>Pages of this generation and earlier ones must not change.</summary>
    public long Pinned => _newest?.Generation ?? 0;

    public abstract PageSpace Space { get; }

    /// <summary>Keeps the pages that exist now, until the pin is released.</summary>
    /// <param name="isRevocable">The node may end it earlier, if it needs the memory.</param>
    public Pin AddPin(bool isRevocable = false)
    {
        lock (Space.Gate)
            return _newest = new Pin(this, Space.EndGeneration(), _newest, isRevocable);
    }

    /// <summary>The live data no longer uses the page.</summary>
    public void Retire(in Page page) => Retire(page, _newest);

    /// <summary>No pin of this chain can see the page.</summary>
    protected abstract void Free(in Page page);

    private void Retire(in Page page, Pin? pin)
    {
        var generation = Math.Abs(page.Generation);
        if (generation == 0)
            return;
        if (generation <= pin?.Generation)
        {
            lock (Space.Gate)
            {
                if (pin.NewestLive is { } live && generation <= live.Generation)
                {
                    live.Keep(page);
                    return;
                }
            }
        }

        Free(page);
    }

    /// <summary>A generation that someone still reads. It ends when each of its holders has released it.</summary>
    internal sealed class Pin
    {
        /// <summary>More pages are freed in the background.</summary>
        private const int MaxFreedAtOnce = 256;

        /// <summary>The size of a page's entry in the list, which doubles as it grows.</summary>
        private const int EntryBytes = 48;

        private readonly PinChain _chain;
        private readonly LinkedListNode<Pin>? _registration;
        private Pin? _older;
        private Pin? _newer;
        private List<Page>? _kept;
        private long _keptBytes;
        private int _holders = 1;
        private volatile bool _isRevoked;

        public Pin(PinChain chain, long generation, Pin? older, bool isRevocable)
        {
            (_chain, Generation, _older) = (chain, generation, older);
            older?._newer = this;
            _registration = isRevocable ? Space.Pool.Pins.Add(this) : null;
        }

        public long Generation { get; }

        public PageSpace Space => _chain.Space;

        public bool IsRevoked => _isRevoked;

        /// <summary>This pin, or the next older one that has not ended.</summary>
        public Pin? NewestLive
        {
            get
            {
                var pin = this;
                while (pin is { _holders: 0 })
                    pin = pin._older;
                return pin;
            }
        }

        public void Keep(in Page page)
        {
            (_kept ??= []).Add(page);
            var bytes = EntryBytes + (page.Generation > 0 ? PagePool.CapacityFor(page.Length) : page.Length);
            _keptBytes += bytes;
            Space.AddKept(bytes);
        }

        public void ThrowIfRevoked()
        {
            if (_isRevoked)
                throw new SnapshotRevokedException();
        }

        /// <summary>Adds a holder.</summary>
        public Pin Share()
        {
            lock (_chain.Space.Gate)
            {
                ThrowIfRevoked();
                ObjectDisposedException.ThrowIf(_holders == 0, this);
                _holders++;
                return this;
            }
        }

        public void Release() => Release(revokes: false);

        /// <summary>Ends the pin for all holders. Their next read throws.</summary>
        public void Revoke() => Release(revokes: true);

        private void Release(bool revokes)
        {
            List<Page>? kept;
            lock (_chain.Space.Gate)
            {
                if (_holders == 0)
                    return;
                (_holders, _isRevoked) = (revokes ? 0 : _holders - 1, revokes);
                if (_holders > 0)
                    return;
                if (_registration is not null)
                    Space.Pool.Pins.Remove(_registration);
                Space.AddKept(-_keptBytes);
                _older?._newer = _newer;
                if (_newer is null)
                    _chain._newest = _older;
                else
                    _newer._older = _older;
                (kept, _kept, _newer) = (_kept, null, null);
            }

            if (kept is { Count: > MaxFreedAtOnce })
                PassOnLater(kept);
            else if (kept is not null)
                PassOn(kept);
        }

        private void PassOnLater(List<Page> pages) => _chain.Space.Pool.Defer(() => PassOn(pages));

        private void PassOn(List<Page> pages)
        {
            foreach (var page in pages)
                _chain.Retire(page, _older);
        }
    }
}
