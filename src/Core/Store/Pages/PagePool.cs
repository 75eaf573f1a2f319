using System.Numerics;

namespace Failover.Core.Store.Pages;

/// <summary>The memory for the data of all replicas on a node. Thread-safe.</summary>
internal abstract class PagePool
{
    public const int MaxPageBytes = 64 << 10;

    /// <summary>Up to this length, there are eight size classes per doubling. Above it, there are only powers of two.</summary>
    public const int MaxVariableBytes = 8 << 10;

    public const int Alignment = 16;

    public PinRegistry Pins { get; } = new();

    /// <summary>Whether so much memory is free between pages in use that the maps should move their pages together.</summary>
    public abstract bool IsFragmented { get; }

    public static bool Holds(int length) =>
        length is > 0 and <= MaxVariableBytes || (length <= MaxPageBytes && BitOperations.IsPow2(length));

    /// <summary>The size class of a length. A page may grow and shrink in place as long as its class stays the same.</summary>
    public static int CapacityFor(int length)
    {
        var step = Math.Max(Alignment, (int)BitOperations.RoundUpToPowerOf2((uint)length) / 16);
        return (length + step - 1) & -step;
    }

    /// <param name="length">It must pass <see cref="Holds"/>.</param>
    public abstract ArraySegment<byte> Rent(int length);

    /// <param name="page">Its length may have changed within its class.</param>
    public abstract void Return(ArraySegment<byte> page);

    /// <summary>Whether replacing a page by a new one would help to free the memory around it.</summary>
    public abstract bool ShouldMove(ArraySegment<byte> page);

    /// <summary>Runs an action that returns many pages, away from the replica's thread if there is another one.</summary>
    public abstract void Defer(Action free);
}
