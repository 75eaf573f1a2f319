using System.Buffers;
using System.Numerics;

namespace Failover.Core.Store;

/// <summary>Reuses the arrays that large requests and replies pass through. New ones would cause frequent full collections. Thread-safe.</summary>
internal static class LargeBuffers
{
    private const int MinBytes = 32 << 10;
    private const int MaxBytes = 2 << 20;

    /// <summary>It keeps at most 16 MiB, whereas the shared pool's limit grows with the number of cores.</summary>
    private static readonly ArrayPool<byte> Pool = ArrayPool<byte>.Create(MaxBytes, maxArraysPerBucket: 4);

    /// <summary>Its content is undefined. It need not be returned.</summary>
    public static byte[] Rent(int minBytes) =>
        minBytes is > MinBytes / 2 and <= MaxBytes
            ? Pool.Rent(minBytes)
            : GC.AllocateUninitializedArray<byte>(minBytes);

    /// <param name="array">Any array that nothing refers to any more.</param>
    public static void Return(byte[] array)
    {
        if (array.Length is >= MinBytes and <= MaxBytes && BitOperations.IsPow2(array.Length))
            Pool.Return(array);
    }
}
