namespace Failover.Core.Store.Pages;

/// <summary>A piece of a map's memory.</summary>
/// <param name="Generation">
/// The generation that allocated it. It is negated for an ordinary array, which the garbage collector frees, and 0 outside of a map.
/// </param>
internal readonly record struct Page(byte[] Array, int Offset, int Length, long Generation)
{
    public Span<byte> Span => new(Array, Offset, Length);

    /// <summary>Its content is undefined.</summary>
    /// <param name="space">Null for a value outside of a replica's map.</param>
    public static Page Allocate(PageSpace? space, int length)
    {
        space?.AllocatedBytes += length;
        return space is not null && PagePool.Holds(length) && space.Pool.Rent(length) is { Array: { } array } rented
            ? new(array, rented.Offset, length, space.Generation)
            : new(GC.AllocateUninitializedArray<byte>(length), 0, length, -space?.Generation ?? 0);
    }
}
