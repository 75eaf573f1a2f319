using Failover.Core.Store.Pages;

namespace Failover.Core.Store;

/// <summary>Keeps the current version of a large value, while the map goes on changing it. It must be released exactly once.</summary>
internal readonly struct PinnedValue
{
    private readonly Value _value;
    private readonly PinChain.Pin? _pin;

    /// <summary>Call it on the thread of the map's owner, before the map's next write.</summary>
    public PinnedValue(in Value large) => (_value, _pin) = (large, large.Tree?.Pages?.AddPin());

    public long Size => _value.Size;

    /// <summary>The value, for any thread and for any time. It must not have been released yet.</summary>
    public Value Share() => _pin is null ? _value : _value with { Tree = _value.Tree!.Under(new(_pin.Share())) };

    public void Release() => _pin?.Release();
}
